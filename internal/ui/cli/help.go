package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/config/settings"
)

const helpWidth = 80 // columns

// SameFlagsAsKey is an annotation key. Its value names another command that has the same settings, and whose help lists them.
const SameFlagsAsKey = "flags of"

// CommonFlagsKey is an annotation key, and a heading. Its value lists the flags that most users need, separated by spaces.
const CommonFlagsKey = "Common flags"

// Help returns the text of --help: examples and common flags first, the other flags in the sections of docs/reference/settings.md.
func Help(c *cobra.Command) string { return program.RewriteCommandsFor(c.Root().Name(), help(c)) }

func help(c *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n\n", strings.TrimSuffix(c.Short, "."))
	if c.Example != "" {
		fmt.Fprintf(&b, "Examples:\n%s\n\n", c.Example)
	}
	fmt.Fprintf(&b, "Usage:\n  %s\n", c.UseLine())
	writeFlags(&b, c, CommonFlagsKey)
	if c.Long != "" {
		fmt.Fprintf(&b, "\n%s\n", reflow(program.RewriteCommandsFor(c.Root().Name(), c.Long)))
	}
	ungrouped := &cobra.Group{Title: fmt.Sprintf("Commands (%s COMMAND --help for details)", c.CommandPath())}
	for _, group := range append(slices.Clip(c.Groups()), ungrouped) {
		heading := "\n" + group.Title + ":\n"
		for _, sub := range c.Commands() {
			if sub.IsAvailableCommand() && sub.GroupID == group.ID {
				fmt.Fprintf(&b, "%s%s\n", heading, wordWrap(fmt.Sprintf("  %-12s ", sub.Name()), sub.Short))
				heading = ""
			}
		}
	}
	c.InitDefaultHelpFlag()
	c.InitDefaultVersionFlag()
	writeFlags(&b, c, "Flags")
	if other := c.Annotations[SameFlagsAsKey]; other != "" {
		fmt.Fprintf(&b, "\nAll flags of %q also apply.\n", other)
		return b.String()
	}
	for _, s := range settings.Sections {
		writeFlags(&b, c, s.Title)
	}
	return b.String()
}

func writeFlags(b *strings.Builder, c *cobra.Command, title string) {
	group := pflag.NewFlagSet(title, pflag.ContinueOnError)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		section := "Flags"
		if slices.Contains(strings.Fields(c.Annotations[CommonFlagsKey]), f.Name) {
			section = CommonFlagsKey
		} else if v, isSetting := f.Value.(*settingValue); isSetting {
			section = v.section
		}
		if section == title {
			group.AddFlag(f)
		}
	})
	if group.HasAvailableFlags() {
		fmt.Fprintf(b, "\n%s:\n%s", title, FlagUsages(group, helpWidth))
	}
}

// FlagUsages lists flags in lines of at most width columns. A switch is shown as it is typed, without pflag's "[=true|false]".
func FlagUsages(flags *pflag.FlagSet, width int) string {
	listed := pflag.NewFlagSet("", pflag.ContinueOnError)
	listed.SortFlags = false
	flags.VisitAll(func(f *pflag.Flag) {
		shown := *f
		if f.Value.Type() == "bool" {
			shown.Value = struct{ pflag.Value }{f.Value} // without the method IsBoolFlag
		}
		listed.AddFlag(&shown)
	})
	return listed.FlagUsagesWrapped(width)
}

// reflow rewraps the paragraphs that have a line wider than helpWidth. Paragraphs with an indented line are tables, and are
// left unchanged.
func reflow(text string) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, p := range paragraphs {
		tooWide := slices.ContainsFunc(strings.Split(p, "\n"), func(line string) bool { return len(line) > helpWidth })
		if tooWide && !strings.Contains("\n"+p, "\n ") {
			paragraphs[i] = wordWrap("", p)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// wordWrap word-wraps text after a label, and indents further lines by the label's width.
func wordWrap(label, text string) string {
	var filled, line string
	for word := range strings.FieldsSeq(text) {
		if line != "" && len(label)+len(line)+len(word) > helpWidth {
			filled += strings.TrimSpace(line) + "\n" + strings.Repeat(" ", len(label))
			line = ""
		}
		line += word + " "
	}
	return label + filled + strings.TrimSpace(line)
}

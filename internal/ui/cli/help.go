package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/config/settings"
)

const helpWidth = 100 // columns

// FlagsOf is an annotation of a command: the other command that has the same settings, and shows them.
const FlagsOf = "flags of"

// Help is what --help shows: examples first, and the flags in the sections of docs/reference/settings.md.
func Help(c *cobra.Command) string { return program.HintFor(c.Root().Name(), help(c)) }

func help(c *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n\n", strings.TrimSuffix(c.Short, "."))
	if c.Example != "" {
		fmt.Fprintf(&b, "Examples:\n%s\n\n", c.Example)
	}
	fmt.Fprintf(&b, "Usage:\n  %s\n", c.UseLine())
	if c.Long != "" {
		fmt.Fprintf(&b, "\n%s\n", c.Long)
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nCommands (%s COMMAND --help for details):\n", c.CommandPath())
		for _, sub := range c.Commands() {
			if sub.IsAvailableCommand() {
				fmt.Fprintf(&b, "  %-12s %s\n", sub.Name(), sub.Short)
			}
		}
	}
	c.InitDefaultHelpFlag()
	c.InitDefaultVersionFlag()
	writeFlags(&b, c, "Flags")
	if other := c.Annotations[FlagsOf]; other != "" {
		fmt.Fprintf(&b, "\nAnd all flags of %q.\n", other)
		return b.String()
	}
	for _, s := range settings.All {
		writeFlags(&b, c, s.Title)
	}
	return b.String()
}

func writeFlags(b *strings.Builder, c *cobra.Command, title string) {
	group := pflag.NewFlagSet(title, pflag.ContinueOnError)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if v, ours := f.Value.(*value); ours && v.section == title || !ours && title == "Flags" {
			group.AddFlag(f)
		}
	})
	if group.HasAvailableFlags() {
		fmt.Fprintf(b, "\n%s:\n%s", title, group.FlagUsagesWrapped(helpWidth))
	}
}

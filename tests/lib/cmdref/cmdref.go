// Package cmdref checks and updates the generated parts of the docs: each command's help, and the metrics. Only tests import
// it.
package cmdref

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var update = flag.Bool("update", false, "write the program's part of the page")

// Test checks the program's part of docs/reference/commands.md, or rewrites it with -update.
func Test(t *testing.T, path string, root *cobra.Command) {
	Part(t, path, root.Name(), render(t, root))
}

// Part fails the test if the text between two marker comments in a page differs from want. With -update it rewrites the text
// instead.
func Part(t *testing.T, path, name, want string) {
	page := testutil.ReadFile(t, path)
	begin, end := "<!-- "+name+": written by go generate -->\n", "<!-- end of "+name+" -->\n"
	before, rest, begins := strings.Cut(page, begin)
	got, after, ends := strings.Cut(rest, end)
	if !begins || !ends {
		t.Fatalf("%s has no part for %s", path, name)
	}
	if got == want {
		return
	}
	if !*update {
		t.Fatalf("%s differs from the code: run go generate ./...", path)
	}
	testutil.Must(t, os.WriteFile(path, []byte(before+begin+want+end+after), 0o644))
}

// render returns the help of every command. A flag that is identical in several commands is described only once: in
// settings.md if it is a setting, and otherwise under "Shared flags".
func render(t *testing.T, root *cobra.Command) string {
	commands := slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return !c.IsAvailableCommand() })
	words := func(f *pflag.Flag) string { return f.Name + f.Shorthand + f.Usage + f.DefValue }
	uses := map[string]int{}
	for _, c := range commands {
		c.Flags().VisitAll(func(f *pflag.Flag) { uses[words(f)]++ })
	}
	shared := pflag.NewFlagSet("shared", pflag.ContinueOnError)
	readers := pflag.NewFlagSet("readers", pflag.ContinueOnError) // --dir has another meaning there
	logs := slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == "logs" })
	readersDir := *commands[logs].Flags().Lookup("dir")
	readers.AddFlag(&readersDir)
	sections := ""
	top := section("## ", root, printedHelp(t, root))
	for _, c := range commands {
		var others []string
		takesSettings := false
		c.Flags().VisitAll(func(f *pflag.Flag) {
			switch listed := shared.Lookup(f.Name); {
			case f.Hidden || uses[words(f)] < 2:
				return
			case strings.Contains(f.Usage, "[$LOGBRAID_") && f.Name != "dir":
				takesSettings = true
			case listed == nil && shared.ShorthandLookup(f.Shorthand) == nil:
				visible := *f
				shared.AddFlag(&visible)
				fallthrough
			case listed != nil && words(listed) == words(f):
				others = append(others, "`--"+f.Name+"`")
			case f.Name == "dir" && words(f) == words(&readersDir):
				others = append(others, "`--dir` for reading")
			default: // the name means something else here
				return
			}
			f.Hidden = true
		})
		c.InitDefaultHelpFlag()
		c.Flags().Lookup("help").Hidden = true
		sections += section("### ", c, cli.Help(c))
		if len(others) > 0 {
			sections += "\n[Shared flags](#shared-flags): " + strings.Join(others, ", ") + ".\n"
		}
		if takesSettings {
			sections += "\nIt also takes [settings](settings.md).\n"
		}
	}
	return top + "\n### Shared flags\n\n```text\n" + cli.FlagUsages(shared, 100) + "\nFor reading:\n" +
		cli.FlagUsages(readers, 100) + "```\n" + sections
}

// printedHelp returns what the program prints for --help. It runs the program, because the command "completion" and the
// flag --version are added only then.
func printedHelp(t *testing.T, root *cobra.Command) string {
	var out strings.Builder
	root.SetOut(&out)
	if code := cli.Run(t.Context(), root, []string{"--help"}); code != 0 {
		t.Fatalf("%s --help: got exit code %d, want 0", root.Name(), code)
	}
	return out.String()
}

func section(heading string, c *cobra.Command, help string) string {
	return "\n" + heading + c.CommandPath() + "\n\n```text\n" + help + "```\n"
}

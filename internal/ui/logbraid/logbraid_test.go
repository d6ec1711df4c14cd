package logbraid

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/tests/lib/cmdref"
)

func TestHelpGroupsCommandsAndFlags(t *testing.T) {
	root := NewRoot()
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if c.IsAvailableCommand() && c.GroupID == "" {
			t.Errorf("%s is in no group", c.Name())
		}
		help := cli.Help(c)
		firstScreen := strings.Join(strings.SplitAfter(help, "\n")[:min(24, strings.Count(help, "\n"))], "")
		for name := range strings.FieldsSeq(c.Annotations[cli.CommonFlagsKey]) {
			if !regexp.MustCompile(`(?m)^  (-., |    )--` + name + ` `).MatchString(firstScreen) {
				t.Errorf("%s: --%s is not on the first screen", c.Name(), name)
			}
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			n := len(regexp.MustCompile(`(?m)^  (-., |    )--`+f.Name+`[ \[]`).FindAllString(help, -1))
			if n != 1 && !f.Hidden && c.Annotations[cli.SameFlagsAsKey] == "" {
				t.Errorf("%s lists --%s %d times", c.Name(), f.Name, n)
			}
		})
	}
}

func TestNewRootConstructsOnlyRequestedSubcommand(t *testing.T) {
	calls := [][]string{{"--help"}, {"help", "logs"}, {"log"}, {"--version"}, {"completion", "bash"}, {"__complete", "lo"}, {"__complete", "logs", "--ta"}}
	for _, c := range NewRoot().Commands() {
		if made := NewRoot(c.Name()).Commands(); len(made) != 1 || made[0].Name() != c.Name() {
			t.Errorf("%s makes %d commands, the first of them %s", c.Name(), len(made), made[0].Name())
		}
		calls = append(calls, []string{c.Name(), "--help"}, []string{c.Name(), "--dri"})
	}
	for _, args := range calls {
		output := func(root *cobra.Command) (string, int) {
			var out strings.Builder
			root.SetOut(&out)
			root.SetErr(&out)
			code := cli.Run(t.Context(), root, args)
			return out.String(), code
		}
		got, code := output(NewRoot(args...))
		if want, wantCode := output(NewRoot()); got != want || code != wantCode {
			t.Errorf("%v ends with %d:\n%s\nwant %d:\n%s", args, code, got, wantCode, want)
		}
	}
}

//go:generate go test . -run TestCommandReference -update

func TestCommandReferenceIsCurrent(t *testing.T) {
	cmdref.Test(t, "../../../docs/reference/commands.md", NewRoot())
}

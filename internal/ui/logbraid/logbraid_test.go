package logbraid

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

func TestOnlyTheNamedCommandIsMade(t *testing.T) {
	calls := [][]string{{"--help"}, {"help", "logs"}, {"log"}, {"--version"}, {"completion", "bash"}, {"__complete", "lo"}, {"__complete", "logs", "--ta"}}
	for _, c := range Command().Commands() {
		if made := Command(c.Name()).Commands(); len(made) != 1 || made[0].Name() != c.Name() {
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
		got, code := output(Command(args...))
		if want, wantCode := output(Command()); got != want || code != wantCode {
			t.Errorf("%v ends with %d:\n%s\nwant %d:\n%s", args, code, got, wantCode, want)
		}
	}
}

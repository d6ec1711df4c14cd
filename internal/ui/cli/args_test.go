package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// An error's text does not decide whether it is a usage error.
func TestUsageErrors(t *testing.T) {
	for _, c := range []struct {
		args, want string
		code       int
	}{
		{"none x", `unexpected argument "x"; usage: tool none`, ExitUsage},
		{"one", "wrong number of arguments; usage: tool one", ExitUsage},
		{"none --verbos", "unknown flag: --verbos; did you mean --verbose?\n", ExitUsage},
		{"none -x", "unknown shorthand flag: 'x' in -x\n", ExitUsage},
		{"one x", "tool: open my arg(s): no such file\n", ExitFailure},
	} {
		fail := func(*cobra.Command, []string) error { return errors.New("open my arg(s): no such file") }
		root := &cobra.Command{Use: "tool"}
		root.PersistentFlags().Bool("verbose", false, "")
		root.AddCommand(&cobra.Command{Use: "none", Args: NoArgs, RunE: fail}, &cobra.Command{Use: "one", Args: ExactArgs(1), RunE: fail})
		var stderr strings.Builder
		root.SetErr(&stderr)
		if code := Run(t.Context(), root, strings.Fields(c.args)); code != c.code || !strings.Contains(stderr.String(), c.want) {
			t.Errorf("%s: exit status %d, %q", c.args, code, &stderr)
		}
	}
}

package cli

import (
	"fmt"

	"github.com/spf13/cobra"
)

// Commands maps the name of each command to its constructor. Commands are built on demand, because building all of them
// takes a seventh of a short command's run time.
type Commands map[string]func() *cobra.Command

// Build builds the command that the first argument names. If it names none, it builds them all, since help, completion and
// suggestions need them.
func (all Commands) Build(args []string) (built []*cobra.Command) {
	if len(args) > 0 && all[args[0]] != nil {
		return []*cobra.Command{all[args[0]]()}
	}
	for _, build := range all {
		built = append(built, build()) // cobra sorts them
	}
	return built
}

// NoArgs is [cobra.NoArgs] with an error that shows the usage.
func NoArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return fmt.Errorf("unexpected argument %q; usage: %s", args[0], c.UseLine())
	}
	return nil
}

// ExactArgs is [cobra.ExactArgs] with an error that shows the usage.
func ExactArgs(n int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) != n {
			return fmt.Errorf("wrong number of arguments; usage: %s", c.UseLine())
		}
		return nil
	}
}

package cli

import (
	"fmt"

	"github.com/spf13/cobra"
)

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

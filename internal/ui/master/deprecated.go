package master

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

// addDeprecated keeps the flags and variables of earlier releases working. Help shows none of them; docs/reference/upgrading.md
// names their replacements.
func addDeprecated(c *cobra.Command) {
	const why = "the demo reads no files"
	cli.IgnoredFlag(c, "input", why)
	cli.DefaultFromEnv(c, "seed", "LOGBRAID_SEED")
	seed := c.PreRunE
	c.PreRunE = func(c *cobra.Command, command []string) error {
		if len(command) > 0 { // both variables apply only to the demo
			return nil
		}
		if os.Getenv("LOGBRAID_INPUT") != "" {
			c.PrintErrln("embedded: warning: LOGBRAID_INPUT is deprecated and ignored:", why)
		}
		return seed(c, command)
	}
}

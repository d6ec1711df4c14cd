// Package logbraid is the program that has every command.
package logbraid

import (
	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/commands"
	"github.com/logbraid/logbraid/internal/ui/master"
	"github.com/logbraid/logbraid/internal/ui/pymodule"
)

// Command is the program "logbraid".
func Command() *cobra.Command {
	root := &cobra.Command{
		Use:   "logbraid COMMAND",
		Short: "One complete, ordered log from many processes",
		Long:  `Exit codes: 0 all is well, 1 failure, 2 usage or settings, 3 records are or may be missing.`,
		Example: `  logbraid run -- python3 job.py
  logbraid demo
  logbraid errors
  logbraid logs -f --level warn`,
		Args: commands.NoCommand,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },

		DisableFlagsInUseLine: true,
	}
	root.AddCommand(master.Run(), master.Demo(), commands.Collect(), pymodule.Command())
	root.AddCommand(commands.Shared()...)
	requirePageToken(root)
	return root
}

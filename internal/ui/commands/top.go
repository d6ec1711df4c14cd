package commands

import (
	"errors"
	"os"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/top"
)

func newTopCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "top",
		Short: "Watch a running log in the terminal: workers, rates, errors",
		Long: `Top shows the verdict, rates, oldest tasks, workers and error groups of a running
collector or master, beginning 15 minutes back. With --http or --nats-url it has no
log files, and shows no records; with --http no tasks either.

Keys: f, r, e, n sort the workers by failure, records/s, errors, name; / finds
workers; up and down choose one, enter shows its log. There e goes to the previous
error, n to the next, f to the live log, and escape back. q quits.`,
		Example: `  logbraid top
  logbraid top --dir /var/log/etl`,
		Args: cli.NoArgs,
	}
	var zone *time.Location
	addZoneFlag(c.Flags(), &zone)
	addControlFlags(c.Flags())
	c.Flags().Lookup("dir").Usage = "The log directory. Several are shown as one log. [$LOGBRAID_DIR]"
	c.RunE = func(c *cobra.Command, _ []string) error {
		client, err := controlClient(c.Flags())
		if err != nil {
			return err
		}
		defer client.Close()
		if !term.IsTerminal(int(os.Stdout.Fd())) {
			return errors.New(program.RewriteCommands("top needs a terminal; \"logbraid stats\" prints the same numbers once"))
		}
		var dirs []string
		if client.Dir != "" {
			dirs, _ = loadDirs(c.Flags())
		}
		return top.Run(c.Context(), client, dirs, zone)
	}
	return c
}

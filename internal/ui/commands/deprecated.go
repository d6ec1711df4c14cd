package commands

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

// addDeprecated keeps the commands, flags and variables of earlier releases working. Help shows none of them.
func addDeprecated(root *cobra.Command) {
	for _, c := range append(root.Commands(), root) {
		switch c.Name() {
		case "collector", "run", "config", "stats", "healthcheck":
			cli.AddFlagAlias(c, "metrics", "http")
			if os.Getenv("LOGBRAID_HTTP") == "" {
				cli.DeprecatedDefaultFromEnv(c, "http", "LOGBRAID_METRICS")
			}
		case "exec":
			cli.AddFlagAlias(c, "levels", "level")
			fallthrough
		case "drain":
			cli.AddIgnoredFlag(c, "delivery", "workers detect the delivery mode")
		}
	}
	root.AddCommand(newTailCommand())
}

// newTailCommand returns a variant of "logs" that shows only new records: over NATS, or with --dir from the files.
func newTailCommand() *cobra.Command {
	c := newLogsCommand()
	c.Use, c.Hidden, c.Args = "tail", true, cli.NoArgs
	c.Short, c.Long, c.Example = `Deprecated: use "logbraid logs -f" or "logbraid logs --nats-url URL"`, "", ""
	cli.AddFlagAlias(c, "field", "where")
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		switch fs := c.Flags(); {
		case !fs.Changed("dir"):
			return fs.Set("nats-url", "") // selects NATS; an empty value overrides nothing
		case fs.Changed("since"):
			return fs.Set("follow", "true")
		default:
			return errors.Join(fs.Set("follow", "true"), fs.Set("tail", "0"))
		}
	}
	return c
}

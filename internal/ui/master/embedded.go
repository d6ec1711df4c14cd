// Package master implements the commands that run a master: a NATS server and a collector in this process, plus worker
// processes that write to one log.
//
// Given a command to wrap, it delegates to internal/ui/session. Otherwise it runs the demo in internal/ui/demo, an example
// of a program with a master and workers. Data goes to standard output, and diagnostics to standard error.
package master

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/session"
)

// NewEmbeddedRoot returns the root command of the "embedded" program.
func NewEmbeddedRoot() *cobra.Command {
	c := &cobra.Command{
		Use:   "embedded [flags] [-- COMMAND [ARGUMENT...]]",
		Short: "Run worker processes with one log: server, collector and workers in one command",
		Long: `Embedded starts a NATS server and a collector in its own process, then several
workers, each with a token of its own, and writes their records to one log:
each record once, in its worker's order.

With a COMMAND it starts that command, -n times (default 1), in any language.
Each gets LOGBRAID_WORKER=w1, w2, ... and the other settings of a worker.
Its output is logged: each line at its detected level, JSON with its fields, a
stack trace as one record. A line without a level is logged at info, or at warn
if it comes from standard error and does not look like a log line.

The output of each Python process is captured separately with its pid, and
"import logbraid" works without installation. Signals go to the command, Ctrl-C
to its process group; a second Ctrl-C kills it. If embedded is killed, the
commands keep running and the next start delivers their output.

Without a command it runs a demo: 4 workers search for the best parameters of a
trading strategy and log what they do; one of them is killed on purpose. It then
prints a summary of the log.

At the end it shows each worker's accepted, written, dropped and lost records.
A second instance on the same directory is refused while the first runs, unless
it has --share; a later one appends to the same files. "logbraid run" has other
defaults: the command keeps its output and its terminal.

Every flag that has a variable in brackets can also be set by that variable.
Exit codes: with a command, the first of its codes that is not 0 (128 + N for
signal N, 126 and 127 if it cannot be run). Otherwise 0 success, 1 failure,
2 usage or settings, 3 records are or may be missing, 130 interrupted.`,
		Example: `  embedded
  embedded --trials 1000 --dir /tmp/logs
  embedded -n 3 -- python3 worker.py arg
  embedded -n 8 --handler json://logs/all.jsonl --handler "json://logs/{worker}.jsonl" -- ./etl`,
		Args:              requireDashBeforeCommand,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	cli.AddFlagsFor(c.Flags(), localSettings())
	for name, text := range map[string]string{ // see newOptions
		"app":           "search, or the command's name",
		"http":          "off; the search: a free port of this machine",
		"level":         "info, or the command's own",
		"diagnostics":   "warn",
		"close-timeout": "10s",
		"buffer-dir":    "in the log directory",
	} {
		c.Flags().Lookup(name).DefValue = text
	}
	cli.AddWrapperFlags(c.Flags())
	addDemo(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		o, err := loadOptions(c.Flags(), args)
		if err != nil {
			return err
		}
		o.noteUnusedServer(c)
		if len(args) == 0 {
			return o.runDemo(c)
		}
		cfg := session.Config{Master: o.Config, Command: o.command, Workers: o.Workers, Diagnostics: o.Diagnostics, JSON: o.json}
		return session.Run(c.Context(), cfg, c.OutOrStdout(), c.ErrOrStderr())
	}
	return c
}

// requireDashBeforeCommand requires a command to follow "--", so that its flags cannot be confused with ours.
func requireDashBeforeCommand(c *cobra.Command, args []string) error {
	switch dash := c.ArgsLenAtDash(); {
	case dash < 0 && len(args) > 0, dash > 0:
		return fmt.Errorf("unexpected argument %q; put the command after --, as in: embedded -n 3 -- %s", args[0], strings.Join(args, " "))
	case dash == 0 && len(args) == 0:
		return errors.New("missing command after --")
	}
	return nil
}

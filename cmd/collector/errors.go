package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/errorlist"
)

func newErrorsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "errors [ID]",
		Short: "Show what went wrong, one line for each group of errors",
		Long: `Errors groups the warnings and errors of a log; --level changes which records it
takes. Records with a stack trace are grouped by error type, causes and the
application's frames; others by logger, level and the message without its values.
Times are in UTC.

With a group's ID it shows the workers and runs, and the newest record with its
stack and context. For a worker that died, the context is its last records.`,
		Example: `  collector errors
  collector errors --new
  collector errors --since 1h --level error --most
  collector errors --job last -f
  collector errors a7a5cd`,
		Args: cobra.MaximumNArgs(1),
	}
	s := struct {
		Dir string `envconfig:"LOGBRAID_DIR"`
	}{"logs"}
	var chosen selection
	var o errorlist.Options
	fs := c.Flags()
	chosen.addFlags(fs)
	fs.BoolVar(&o.New, "new", false, "only the groups of the last job, or of --job, that the job before it did not have")
	fs.BoolVar(&o.Most, "most", false, "the most frequent first, not the newest")
	fs.BoolVarP(&o.Follow, "follow", "f", false, "go on, with a line for each group that is new or comes back after an hour")
	fs.BoolVar(&o.JSON, "json", false, "write JSON instead of a table")
	cli.AddSettings(fs, &s)
	describeDirs(fs)
	c.RunE = func(c *cobra.Command, args []string) error {
		loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &s)
		var wrong problem.List
		o.Dirs, o.Request, o.ID = logDirs(fs, s.Dir), chosen.request(&wrong, time.Now()), strings.Join(args, "")
		if o.Follow && o.ID != "" {
			wrong.Add("--follow", "", "shows all groups; leave out the ID", "")
		}
		if err := loaded.Check(wrong.Err()); err != nil {
			return err
		}
		out := newPrinter(c, o.JSON)
		o.Out, o.Show, o.Flush = out, out.Found, out.Flush
		return cli.UntilInterrupted(c.Context(), c.OutOrStdout(), func(ctx context.Context) error {
			return errors.Join(errorlist.Run(ctx, o), out.Flush())
		})
	}
	return c
}

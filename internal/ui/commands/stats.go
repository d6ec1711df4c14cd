package commands

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/top"
)

// requestTimeout limits a request to a running collector.
const requestTimeout = 5 * time.Second

func newStatsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "stats",
		Short: "Show the counters and the verdict of a running collector",
		Long: `Stats shows what a running collector has written, per run and per handler, and
its verdict: complete, incomplete or unknown. It finds a local collector by its
log directory, a remote one by its status page (--http), and all collectors of
a NATS server with --nats-url. Repeat --dir to total several local ones.

At every moment logged + excess = written + dropped + lost + unseen. More than
40 runs are totalled by worker: recent failures, then live workers. In stream
delivery it also shows the stream's backlog and free space.

The time from the log call to the file is that of the oldest record of each batch.
When a worker's clock is ahead of the collector's, it counts as 0.`,
		Example: `  logbraid stats --dir /var/log/etl
  logbraid stats --http 10.0.0.7:9464 --json | jq .totals`,
		Args: cli.NoArgs,
	}
	asJSON := addJSONFlag(c.Flags())
	all := c.Flags().Bool("all", false, "list every run, however many there are")
	addControlFlags(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		var reports []status.Report
		err := forEachClient(c, func(ctx context.Context, t *control.Client) error {
			r, err := t.Stats(ctx)
			reports = append(reports, r)
			return err
		})
		if err != nil {
			return err
		}
		r := status.Merge(reports)
		printPartNote(c.ErrOrStderr(), r.Parts, layout.Question{})
		if *asJSON {
			return cli.WriteJSON(c.OutOrStdout(), r)
		}
		if *all {
			return r.WriteFullTable(c.OutOrStdout())
		}
		return r.WriteTable(c.OutOrStdout())
	}
	return c
}

func newHealthcheckCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "healthcheck",
		Short: "Exit with 0 if a collector is healthy",
		Long: `Healthcheck exits with 0 when the collector has started, is connected to NATS,
receives and accepts records, and can write. Otherwise it exits with 1 and the
reason. It checks only the current state; "logbraid stats" shows whether the log
is complete. It finds the collector as stats does, so a container's health check
needs no settings of its own.`,
		Example: `  HEALTHCHECK CMD ["collector", "healthcheck"]`,
		Args:    cli.NoArgs,
	}
	addControlFlags(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := forEachClient(c, func(ctx context.Context, t *control.Client) error { return t.Health(ctx) }); err != nil {
			return err
		}
		_, err := fmt.Fprintln(c.OutOrStdout(), "ok")
		return err
	}
	return c
}

// forEachClient calls request with a client for each collector, or set of collectors, that the flags select.
func forEachClient(c *cobra.Command, request func(context.Context, *control.Client) error) error {
	client, err := controlClient(c)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.Context(), requestTimeout)
	defer cancel()
	dirs, _ := loadDirsSetting(c.Flags())
	if len(dirs) < 2 || client.Dir == "" {
		return request(ctx, client)
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		if err := request(ctx, &control.Client{Dir: dir}); err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	return nil
}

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
		client, err := controlClient(c)
		if err != nil {
			return err
		}
		defer client.Close()
		if !term.IsTerminal(int(os.Stdout.Fd())) {
			return errors.New(program.RewriteCommands("top needs a terminal; \"logbraid stats\" prints the same numbers once"))
		}
		var dirs []string
		if client.Dir != "" {
			dirs, _ = loadDirsSetting(c.Flags())
		}
		return top.Run(c.Context(), client, dirs, zone)
	}
	return c
}

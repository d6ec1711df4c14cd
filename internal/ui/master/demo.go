package master

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/search"
	"github.com/logbraid/logbraid/internal/wrap/job"
	"github.com/logbraid/logbraid/internal/wrap/process"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// Demo returns the command "logbraid demo".
func Demo() *cobra.Command {
	c := &cobra.Command{
		Use:   "demo",
		Short: "Run a parameter search, kill one of its workers, and show the log",
		Long: `Demo starts a NATS server and a collector in its own process, then four workers
that search for the best parameters of a trading strategy. One of them is killed
on purpose. At the end it prints a summary of the job's log.

Exit codes: 0 success, 1 failure, 2 usage or settings, 3 records are or may
be missing, 130 interrupted.`,
		Example: `  logbraid demo
  logbraid demo --trials 1000 --dir /tmp/logs`,
		Args: cli.NoArgs,
	}
	cli.AddSettings(c.Flags(), new(options))
	for name, text := range map[string]string{ // see newOptions
		"app": "search", "http": "a free port of this machine", "diagnostics": "warn", "close-timeout": "10s", "buffer-dir": "in the log directory",
	} {
		c.Flags().Lookup(name).DefValue = text
	}
	c.Flags().Lookup("share").Hidden = true // applies only to a wrapped command
	addDemo(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		o, err := loadOptions(c.Flags(), nil)
		if err != nil {
			return err
		}
		return o.search(c)
	}
	return c
}

// addDemo adds the demo's flags to c, and the subcommand that its workers run.
func addDemo(c *cobra.Command) {
	c.Flags().Bool("json", false, "write the report as JSON instead of a table")
	c.Flags().Int("trials", 240, "number of trials in the demo's search")
	c.Flags().Uint64("seed", search.DefaultSeed, "random seed of the demo's prices")
	c.AddCommand(newTrialCommand())
}

// search runs the demo. After the first signal the running trials finish; a second signal ends the program at once.
func (o *options) search(c *cobra.Command) error {
	ctx, stdout, stderr := c.Context(), c.OutOrStdout(), c.ErrOrStderr()
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals...)
	defer stop()
	context.AfterFunc(ctx, stop)
	display := &searchDisplay{Live: cli.NewLive(stderr)}
	cfg := o.Config
	cfg.Diagnostics = slog.New(slog.NewTextHandler(display, &slog.HandlerOptions{Level: o.Diagnostics}))
	if len(cfg.Handlers) == 0 {
		cfg.Handlers = search.Handlers(cfg.Dir)
	}
	this := job.This()
	this.Name = c.CommandPath()
	master, err := embedded.Start(job.NewContext(ctx, this), cfg)
	if err != nil {
		return err
	}
	began := time.Now()
	fmt.Fprintf(display, "%d trials of a trading strategy on %d workers; the log is in %s\n", o.trials, o.Workers, cfg.Dir)
	if url := master.PageURL(); url != "" {
		fmt.Fprintln(display, "watch it in a browser:", url)
	}
	if hint := master.JoinHint(); hint != "" {
		fmt.Fprintln(display, hint)
	}
	if display.Terminal() {
		display.watch = overview.Start(cfg.Dir, began, status.Of(master.Collector()))
		defer display.watch.Close()
	}
	trial := slices.Concat([]string{self}, strings.Fields(c.CommandPath())[1:], []string{"trial", strconv.FormatUint(o.seed, 10)})
	work := search.Job{Trials: o.trials, Workers: o.Workers, Seed: o.seed, Program: trial, Dir: cfg.Dir}
	summary, err := work.Run(ctx, master, display)
	if err != nil {
		return err
	}
	s, err := newSearchReport(summary, master.Stats().Collector, began)
	if err != nil {
		return err
	}
	s.routed, s.collector = len(o.Config.Handlers) == 0, readerCommand(self)
	write := s.write
	if o.json {
		write = func(w io.Writer) error { return cli.WriteJSON(w, s) }
	}
	switch err := write(stdout); {
	case err != nil:
		return fmt.Errorf("write summary: %w", err)
	case !s.Verdict.Complete():
		return &cli.Exit{Code: s.Verdict.ExitCode()}
	case ctx.Err() != nil:
		return &cli.Exit{Code: process.SignalCode(os.Interrupt)}
	}
	return nil
}

// searchDisplay shows the state of the log below the search's progress.
type searchDisplay struct {
	*cli.Live
	watch *overview.Watch // nil without a terminal
}

// Show implements search.Display.
func (d *searchDisplay) Show(lines ...string) {
	if d.watch != nil && len(lines) > 0 {
		for _, line := range d.watch.View().Progress() {
			lines = append(lines, "  "+line)
		}
	}
	d.Live.Show(lines...)
}

// newTrialCommand returns the hidden subcommand that the demo's workers run by re-executing this program.
func newTrialCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "trial SEED NUMBER",
		Hidden: true,
		Args:   cli.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			seed, err := strconv.ParseUint(args[0], 10, 64)
			if err != nil {
				return err
			}
			trial, err := strconv.Atoi(args[1])
			if err != nil {
				return err
			}
			return search.Work(seed, trial, c.OutOrStdout())
		},
	}
}

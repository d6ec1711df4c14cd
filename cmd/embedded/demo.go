package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/cmd/embedded/search"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/process"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// search runs the example. The first signal lets the trials end that have begun; the next ends the program at once.
func (o *options) search(ctx context.Context, stdout, stderr io.Writer) error {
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
	master, err := embedded.Start(ctx, cfg)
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
	job := search.Job{Trials: o.trials, Workers: o.Workers, Seed: o.seed, Program: []string{self, "trial", strconv.FormatUint(o.seed, 10)}, Dir: cfg.Dir}
	summary, err := job.Run(ctx, master, display)
	if err != nil {
		return err
	}
	s, err := newSearchReport(summary, master.Stats().Collector, began)
	if err != nil {
		return err
	}
	s.routed, s.collector = len(o.Config.Handlers) == 0, collectorCommand(self)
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
	watch *overview.Watch // nil: no terminal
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

// newTrialCommand is what the workers of the example run: this program again.
func newTrialCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "trial SEED NUMBER",
		Hidden: true,
		Args:   cobra.ExactArgs(2),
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

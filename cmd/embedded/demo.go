package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/cmd/embedded/search"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/process"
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
	job := search.Job{
		Trials: o.trials, Workers: o.Workers, Seed: o.seed,
		Program: []string{self, "trial", strconv.FormatUint(o.seed, 10)},
		Log:     o.Config,
	}
	job.Log.Diagnostics = slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: o.Diagnostics}))
	s, err := job.Run(ctx, stderr)
	if err != nil {
		return err
	}
	write := s.Write
	if o.json {
		write = func(w io.Writer) error { return cli.WriteJSON(w, s) }
	}
	switch err := write(stdout); {
	case err != nil:
		return fmt.Errorf("write summary: %w", err)
	case !s.OK():
		return &cli.Exit{Code: cli.Loss}
	case ctx.Err() != nil:
		return &cli.Exit{Code: process.SignalCode(os.Interrupt)}
	}
	return nil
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

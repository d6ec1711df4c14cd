package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

func newDrainCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "drain DIR",
		Short: "Deliver what dead workers left in their buffer files",
		Long: `Drain sends the records that processes which are gone left in the buffer
directory DIR (LOGBRAID_BUFFER_DIR; the log directory of an embedded master will
do as well), under their own run and numbers, and removes each file when all
of it is acknowledged: by a collector or, in stream delivery, by the stream. Files of living processes are left alone.

It waits for the NATS server and the collector. It may be interrupted, or killed,
and started again: what has arrived is not written twice.

With --at-end it does nothing until it is told to end (SIGTERM), and drains then:
for a container that ends after the workers beside it, as a sidecar of Kubernetes.

Exit codes: 0 everything was delivered, 1 not everything, 2 usage or settings,
3 a file was damaged and records may be missing.`,
		Example: `  collector drain --nats-url nats://127.0.0.1:4222 /var/lib/etl/buffer`,
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSONFlag(c.Flags())
	atEnd := c.Flags().Bool("at-end", false, "drain when told to end (SIGTERM), not now; a second signal interrupts")
	cli.AddSettings(c.Flags(), new(sender.DrainConfig))
	c.RunE = func(c *cobra.Command, args []string) error {
		cfg, err := loadDrain(c.Flags(), args[0])
		if err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		stderr := cli.NewLive(c.ErrOrStderr())
		cfg.Diagnostics, cfg.Progress = slog.New(slog.NewTextHandler(stderr, nil)), new(atomic.Uint64)
		if *atEnd {
			cfg.Diagnostics.Info("draining at the end, on SIGTERM", "dir", cfg.Dir)
			<-ctx.Done()
			ctx, stop = signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
		}
		watched := stderr.Watch(func() string {
			if n := cfg.Progress.Load(); n > 0 {
				return "drain: " + cli.Count(n) + " messages acknowledged"
			}
			return "drain: waiting for the NATS server and the collector"
		})
		report, err := sender.Drain(ctx, cfg)
		watched()
		if shown := showDrain(c.OutOrStdout(), report, *asJSON); shown != nil {
			return shown
		}
		return drained(ctx, report, err)
	}
	return c
}

func loadDrain(fs *pflag.FlagSet, dir string) (sender.DrainConfig, error) {
	cfg := sender.DrainConfig{Dir: dir}
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &cfg)
	cfg.NATS.Name = "logbraid drain"
	// A master keeps its workers' buffers here.
	if buffers := filepath.Join(dir, ".logbraid", "buffer"); isDir(buffers) {
		cfg.Dir = buffers
	}
	var noDir error
	if !isDir(cfg.Dir) {
		noDir = problem.Problem{Setting: "DIR", Value: dir, Reason: "is not a directory", Example: "/var/lib/etl/buffer"}
	}
	return cfg, loaded.Check(loaded.Unknown.Err(), noDir, cfg.Validate())
}

func isDir(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.IsDir()
}

// drained turns the outcome into the program's. Damage counts for more than
// whatever else went wrong.
func drained(ctx context.Context, r sender.Report, err error) error {
	damaged := len(r.Unreadable)
	for _, run := range r.Runs {
		if run.Damage != "" {
			damaged++
		}
	}
	if damaged > 0 {
		return &cli.Exit{Code: cli.Loss, Err: errors.Join(fmt.Errorf("%d buffer files were damaged and set aside; records may be missing", damaged), err)}
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("interrupted; what was not acknowledged stays for the next drain: %w", err)
	}
	return err
}

func showDrain(w io.Writer, r sender.Report, asJSON bool) error {
	if asJSON {
		return cli.WriteJSON(w, r)
	}
	if len(r.Runs) == 0 && len(r.Unreadable) == 0 {
		_, err := fmt.Fprintf(w, "nothing to drain; %d files are in use\n", r.InUse)
		return err
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "sent\tdropped\tlast\t  who")
	for _, run := range r.Runs {
		who := status.Printable(run.App) + "/" + status.Printable(run.Worker) + " " + run.Run
		if run.Crash != "" {
			who += ": " + status.Printable(run.Crash)
		}
		if run.Damage != "" {
			who += ": damaged, set aside as " + status.Printable(run.SetAside)
		}
		fmt.Fprintf(t, "%d\t%d\t%d\t  %s\n", run.Sent, run.Dropped, run.Last, who)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, path := range r.Unreadable {
		if _, err := fmt.Fprintf(w, "no buffer any more, set aside: %s\n", status.Printable(path)); err != nil {
			return err
		}
	}
	return nil
}

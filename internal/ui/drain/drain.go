// Package drain implements "logbraid drain": it delivers the buffers of dead workers, and prints a report.
package drain

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// Load reads the settings for draining a buffer directory, or a master's log directory.
func Load(from settings.Source, dir string) (sender.DrainConfig, error) {
	cfg := sender.DrainConfig{Dir: dir}
	loaded := settings.Load(from, &cfg)
	cfg.NATS.Name = "logbraid drain"
	if token, err := join.Read(cfg.NATS.Join, cfg.NATS.JoinFile); err == nil && natsconn.Joins(cfg.NATS) {
		cfg.Prefix, cfg.Stream = token.Prefix, token.Stream
	}
	var noDir error
	switch dirs, err := undelivered.Dirs(dir, join.BuffersPrefix); {
	case errors.Is(err, undelivered.ErrSeveralLogs):
		noDir = problem.Problem{Setting: "DIR", Value: dir, Reason: err.Error() + ": name the log directory", Example: "logs"}
	case err != nil && !errors.Is(err, fs.ErrPermission): // the drain itself reports a permission error
		noDir = problem.Problem{Setting: "DIR", Value: dir, Reason: "is not a directory", Example: "/var/lib/etl/buffer"}
	default:
		cfg.Dir, cfg.More = dirs[0], dirs[1:]
	}
	return cfg, loaded.Check(loaded.Unknown.Err(), noDir, cfg.Validate())
}

// Options control when to drain and how to report.
type Options struct {
	AtEnd    bool // wait for a signal first
	JSON     bool
	Out, Err io.Writer
}

// Run drains until everything is delivered or a signal arrives. Its error carries the exit code.
func Run(parent context.Context, cfg sender.DrainConfig, o Options) error {
	ctx, stop := signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
	defer stop()
	stderr := cli.NewLive(o.Err)
	cfg.Diagnostics, cfg.Progress = slog.New(slog.NewTextHandler(stderr, nil)), new(atomic.Uint64)
	if o.AtEnd {
		cfg.Diagnostics.Info("waiting for SIGTERM before draining", "dir", cfg.Dir)
		<-ctx.Done()
		ctx, stop = signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
		defer stop()
	}
	stopProgress := stderr.Watch(func() string {
		if n := cfg.Progress.Load(); n > 0 {
			return "drain: " + text.Count(n) + " messages acknowledged"
		}
		return "drain: waiting for the NATS server and the collector"
	})
	report, err := sender.Drain(ctx, cfg)
	stopProgress()
	if report.Leased > 0 {
		cfg.Diagnostics.Warn("buffers of other machines were left alone: if their workers are dead, drain again in a minute", "files", report.Leased)
	}
	if shown := show(o.Out, report, o.JSON); shown != nil {
		return shown
	}
	return exitError(ctx, report, err)
}

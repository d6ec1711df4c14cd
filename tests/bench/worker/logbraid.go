package main

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/logbraid/logbraid/pkg/record"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/bench/job"
)

// A logger logs one record of the load.
type logger = func(msg string, i int)

func (w worker) logbraid() error {
	return w.withPublisher(func(log logger) error {
		w.Each(log)
		return nil
	})
}

// withPublisher lets work log through a publisher that is connected, after "go", and delivers what it logged.
func (w worker) withPublisher(work func(log logger) error) error {
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	// The connection is up before the clock runs, as it is for the rivals.
	bench := pub.Logger("bench")
	bench.Info("ready")
	if err := pub.Flush(ctx); err != nil {
		return err
	}
	if err := job.Await(); err != nil {
		return err
	}
	named := []*publisher.Logger{pub.Logger("etl.load")}
	if names := os.Getenv("BENCH_LOGGERS"); names != "" {
		named = nil
		for name := range strings.SplitSeq(names, ",") {
			named = append(named, pub.Logger(name))
		}
	}
	log := func(msg string, i int) {
		level := record.Info
		if job.IsWarning(i) {
			level = record.Warn
		}
		named[i%len(named)].Log(level, msg, slog.Int("rows", i), slog.String("table", "orders"), slog.Float64("took", 0.25))
	}
	if os.Getenv("BENCH_SLOG") != "" {
		slog.SetDefault(slog.New(pub.SlogHandler()))
		log = func(msg string, i int) {
			level := slog.LevelInfo
			if job.IsWarning(i) {
				level = slog.LevelWarn
			}
			slog.Log(ctx, level, msg, "rows", i, "table", "orders", "took", 0.25)
		}
	}
	if err := work(log); err != nil {
		return err
	}
	return pub.Close(ctx)
}

package main

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/bench/job"
)

// logbraid connects a publisher, logs the load after "go", and delivers it.
func (w worker) logbraid() error {
	setup, fields := setupFromEnv()
	pub, err := publisher.FromEnvWith(setup.configure)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	// The connection is up before the clock runs, as it is for the peers.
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
		log = logWithSlog
	}
	if os.Getenv("BENCH_LOGRUS") != "" {
		pub.InstallLogrus(logrus.StandardLogger())
		log = logWithLogrus
	}
	if setup.connect != nil {
		log = setup.connect(destination{pub: pub}, fields)
	}
	w.Each(log)
	return pub.Close(ctx)
}

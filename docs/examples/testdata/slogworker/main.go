// Slogworker is a worker that uses slog, and opens and closes its publisher itself, as in the guide to Go loggers.
package main

import (
	"context"
	"log"
	"log/slog"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	defer pub.Close(ctx)
	slog.SetDefault(slog.New(pub.SlogHandler())) // or pub.InstallLogrus(logrus.StandardLogger())

	slog.Info("table loaded", "rows", 120)
	slog.Warn("slow query", "ms", 812)
	slog.With("logger", "orders").Info("order placed")
	return nil
}

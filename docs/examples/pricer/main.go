// Pricer is a Go worker that logs one trial each second until it is stopped. docs/guides/compose.md shows how to deploy it.
package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) error {
		slog.SetDefault(slog.New(pub.SlogHandler()))
		for trial := 1; ctx.Err() == nil; trial++ {
			if err := publisher.Do(ctx, price, "trial", trial); err != nil {
				return err
			}
		}
		return nil
	})
}

func price(ctx context.Context) error {
	slog.InfoContext(ctx, "pricing")
	time.Sleep(time.Second) // your work
	return nil
}

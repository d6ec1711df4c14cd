package publisher_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"

	"github.com/logbraid/logbraid/pkg/publisher"
)

// A program with its own main function, its own signal handling, and settings in code.
func ExampleFromEnvWith() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	pub, err := publisher.FromEnvWith(func(cfg *publisher.Config) {
		cfg.Levels = "warn,db=debug"
		cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == "password" {
				return slog.String(a.Key, "***")
			}
			return a
		}
		cfg.Worker, cfg.Console = "w1", timeStripper{os.Stdout} // only for this example's output
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return
	}
	defer pub.Close(ctx) // delivers the records, even after a signal has cancelled ctx

	pub.Logger("db").Debug("connecting", slog.String("password", "s3cret"))
	// Output:
	// DEBUG db[w1] connecting password=***
}

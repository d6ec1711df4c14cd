// Crash is a master with one worker, which panics in one of its trials. The log names that trial:
//
//	go run ./docs/examples/crash
//	logbraid errors
package main

import (
	"context"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if len(os.Args) > 1 { // started by the master below
		publisher.Main(search)
	}
	embedded.Main(func(ctx context.Context, m *embedded.Master) error {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		return m.Command(ctx, "search", self, "search").Run()
	})
}

func search(ctx context.Context, pub *publisher.Publisher) error {
	slog.SetDefault(slog.New(pub.SlogHandler()))
	for trial := 1; trial <= 20; trial++ {
		run := func(ctx context.Context) error { return evaluate(ctx, trial) }
		if err := publisher.Do(ctx, run, "trial", trial); err != nil {
			return err
		}
	}
	return nil
}

func evaluate(ctx context.Context, trial int) error {
	window := 17 - trial
	slog.InfoContext(ctx, "trial done", "score", 1000/window) // the bug: window can be 0
	return nil
}

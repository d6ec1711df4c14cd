// Fromenv is the README's master without Main.
package main

import (
	"context"
	"log"
	"log/slog"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	m, err := embedded.FromEnv(ctx) // NATS server and collector; the log goes to ./logs
	if err != nil {
		return err
	}
	defer m.Close(ctx)
	slog.SetDefault(slog.New(publisher.Default().SlogHandler())) // the master's own records
	return m.Command(ctx, "load", "./worker").Run()              // logs its output and exit, too
}

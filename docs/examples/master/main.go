// Master is the README's master as a whole program: it starts ./worker, whose records go to ./logs.
package main

import (
	"context"
	"log/slog"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() { embedded.Main(run) } // logs to ./logs

func run(ctx context.Context, m *embedded.Master) error {
	slog.SetDefault(slog.New(publisher.Default().SlogHandler())) // the master's own records
	return m.Command(ctx, "load", "./worker").Run()              // the worker's name is "load"
}

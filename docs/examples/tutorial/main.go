// Tutorial is a master and its three workers in one executable. It writes its log to ./logs.
package main

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if len(os.Args) > 1 { // started by the master below
		publisher.Main(work)
	}
	embedded.Main(master) // logs to ./logs; Ctrl-C stops the workers, then the log
}

// work is what each worker does.
func work(ctx context.Context, pub *publisher.Publisher) error {
	slog.SetDefault(slog.New(pub.SlogHandler()))
	for row := 0; row < 100 && ctx.Err() == nil; row++ {
		slog.Info("row loaded", "row", row)
	}
	return nil // also after a signal, which is an ordinary stop
}

// master starts this executable three times as a worker, and waits for all three.
func master(ctx context.Context, m *embedded.Master) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var workers []*embedded.Cmd
	for _, name := range []string{"w1", "w2", "w3"} {
		cmd := m.Command(ctx, name, self, "work")
		if err := cmd.Start(); err != nil {
			return err
		}
		workers = append(workers, cmd)
	}
	for _, cmd := range workers {
		err = errors.Join(err, cmd.Wait())
	}
	return err
}

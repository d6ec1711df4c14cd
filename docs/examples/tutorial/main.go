package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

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
	for row := 0; row < 2000 && ctx.Err() == nil; row++ {
		slog.Info("row loaded", "row", row)
		time.Sleep(5 * time.Millisecond)
	}
	return nil
}

// master starts three workers, prints their process ids, and waits for them.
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
		fmt.Println(cmd.Process.Pid)
		workers = append(workers, cmd)
	}
	for _, cmd := range workers {
		err = errors.Join(err, cmd.Wait())
	}
	return err
}

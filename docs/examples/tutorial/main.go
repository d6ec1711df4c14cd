package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if len(os.Args) > 1 { // started by the master below
		publisher.Main(work)
	}
	if err := master(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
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
func master(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt) // Ctrl-C stops the workers, then the log
	defer stop()
	m, err := embedded.FromEnv(ctx)
	if err != nil {
		return err
	}
	defer m.Close(ctx)

	var workers []*embedded.Cmd
	for _, name := range []string{"w1", "w2", "w3"} {
		cmd := m.Command(ctx, name, os.Args[0], "work")
		if err := cmd.Start(); err != nil {
			return err
		}
		fmt.Println(cmd.Process.Pid)
		workers = append(workers, cmd)
	}
	for _, cmd := range workers {
		if err := cmd.Wait(); err != nil && ctx.Err() == nil {
			publisher.Warn("a worker did not finish", slog.Any("error", err))
		}
	}
	return m.Close(ctx)
}

// Task is one trial of a search. It takes the first free number in ~/ledger, and notes there each record that it has logged.
//
// After 100 records it does what FAULT_<host> says: "crash", or "hang" until SIGUSR2, with a record for each SIGUSR1.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	pub, err := publisher.FromEnv()
	must(err)
	defer pub.Close(context.Background())
	slog.SetDefault(slog.New(pub.SlogHandler()).With("logger", "task"))

	t := claimTrial()
	must(publisher.Do(context.Background(), t.run, "trial", t.number))
}

type trial struct {
	number int
	host   string
	ledger *json.Encoder
	step   int
}

func claimTrial() *trial {
	host, err := os.Hostname()
	must(err)
	for number := 1; ; number++ {
		f, err := os.OpenFile(fmt.Sprint(os.Getenv("HOME"), "/ledger/", number), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
		if !errors.Is(err, fs.ErrExist) {
			must(err)
			return &trial{number: number, host: host, ledger: json.NewEncoder(f)}
		}
	}
}

func (t *trial) run(ctx context.Context) error {
	for range 100 {
		t.log(ctx, "step done")
	}
	switch os.Getenv("FAULT_" + t.host) {
	case "crash":
		panic("diverged")
	case "hang":
		signals := make(chan os.Signal, 8)
		signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
		t.log(ctx, "waiting")
		for <-signals == syscall.SIGUSR1 {
			t.log(ctx, "checkpoint saved")
		}
	}
	return nil
}

func (t *trial) log(ctx context.Context, msg string) {
	slog.InfoContext(ctx, msg, "step", t.step)
	must(t.ledger.Encode(map[string]any{
		"trial": t.number, "step": t.step, "msg": msg, "host": t.host, "pid": os.Getpid(), "parent": os.Getppid(),
	}))
	t.step++
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

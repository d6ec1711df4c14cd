// This file is compiled into the examples by endings_linux_test.go. $ENDING says how the program ends.
package main

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const reason = "the last reason"

var ending = os.Getenv("ENDING")

// begin runs before the program has set up its log.
func begin() context.Context {
	if ending == "early panic" {
		panic(reason)
	}
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	return ctx
}

// end takes the place of the last statement of run.
func end(ctx context.Context) error {
	switch ending {
	case "return":
		slog.Warn(reason)
	case "returned error":
		return errors.New(reason)
	case "log.Fatal":
		log.Fatal(reason)
	case "log.Panic":
		log.Panic(reason)
	case "panic":
		panic(reason)
	case "panic in a goroutine":
		go panic(reason)
		time.Sleep(time.Hour)
	case "segfault":
		var p *int
		*p = 1
	case "out of memory":
		if err := syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: 16 << 30, Max: 16 << 30}); err != nil {
			return err
		}
		size := 64 << 30
		slog.Info("allocated", "bytes", len(make([]byte, size)))
	case "os.Exit(7)":
		slog.Error(reason)
		os.Exit(7)
	case "os.Exit(0)":
		slog.Error(reason)
		os.Exit(0)
	case "SIGKILL":
		slog.Error(reason)
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		time.Sleep(time.Hour)
	case "Ctrl-C":
		_ = syscall.Kill(os.Getpid(), syscall.SIGINT)
		<-ctx.Done()
		for range 2000 {
			slog.Info("cleaning up")
		}
		slog.Warn(reason)
	}
	return nil
}

package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// What people do with NATS when they think of logging: a message per record, a subscriber that writes.

var perRecord = Contestant{Name: "nats-per-record", About: "core NATS, one message per record, nothing acknowledged", Run: runPerRecord}

func runPerRecord(_ context.Context, r *Round) (string, error) { return runPerRecordWith(r) }

// runPerRecordWith gives the workers further variables.
func runPerRecordWith(r *Round, env ...string) (string, error) {
	b, err := r.StartRole("nats-server")
	if err != nil {
		return "", err
	}
	url, err := b.stdout.ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("nats-server: %w: %s", err, b.stderr.String())
	}
	url = strings.TrimSpace(url)
	file := filepath.Join(r.Dir, "app.jsonl")
	r.file = file
	w, err := r.StartRole("per-record-writer", "BENCH_NATS="+url, "BENCH_FILE="+file)
	if err != nil {
		return "", err
	}
	if err := w.Await("ready"); err != nil {
		return "", err
	}
	env = append(env, "BENCH_NATS="+url)
	if err := r.RunWorkers("per-record", func(int) []string { return env }); err != nil {
		return "", err
	}
	if err := w.Await("done"); err != nil {
		return "", err
	}
	r.Done()
	if err := r.Wait(w); err != nil {
		return "", err
	}
	return file, r.Stop(b)
}

// natsServer is a plain nats-server on loopback; it prints its URL and ends on SIGTERM.
func natsServer() error {
	o := &server.Options{Host: "127.0.0.1", Port: -1, NoSigs: true, NoLog: true, MaxPending: 512 << 20}
	s, err := server.NewServer(o)
	if err != nil {
		return err
	}
	s.Start()
	if !s.ReadyForConnections(10 * time.Second) {
		return fmt.Errorf("nats-server is not ready")
	}
	fmt.Println(s.ClientURL())
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
	s.Shutdown()
	s.WaitForShutdown()
	return nil
}

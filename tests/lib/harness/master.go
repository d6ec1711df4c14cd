//go:build unix

package harness

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// A MasterSpec describes an embedded master: server, collector, buffers, leftover drain.
type MasterSpec struct {
	Dir      string
	Handlers []string // empty: the product's defaults
	FSync    string
	Delivery string // direct or stream; "": direct
	MaxBytes int64  // of the stream; 0: the product's default
	Hub      string // URL of the hub that it joins as a leaf node; "": none
	Port     int    // of the server; 0: the port of the last master on Dir, or any free one
	Share    bool   // if another master has Dir, it becomes a standby
}

// A Master is pkg/embedded in a child process: a collector with a built-in NATS server. Its workers are children of the
// test, so that they outlive it.
type Master struct{ *Collector }

// StartMaster starts a master and waits until it is ready.
func StartMaster(t testing.TB, spec MasterSpec, options ...Option) *Master {
	t.Helper()
	m := LaunchMaster(t, spec, options...)
	m.waitReady()
	return m
}

// LaunchMaster starts a master and does not wait.
func LaunchMaster(t testing.TB, spec MasterSpec, options ...Option) *Master {
	t.Helper()
	p := Start(t, applyOptions(Command{Name: "master", Role: "master", Spec: spec}, options))
	return &Master{&Collector{Process: p, Dir: spec.Dir}}
}

// WorkerEnv asks the master for a worker's environment.
func (m *Master) WorkerEnv(name string, more ...string) Option {
	m.t.Helper()
	var env []string
	m.Request("env "+name, &env)
	return Env(append(env, more...)...)
}

// WaitLeading waits until a standby has taken the directory over. Only then does it have a collector.
func (m *Master) WaitLeading() {
	m.t.Helper()
	Until(m.t, "the standby to take over", func() bool { return m.RequestRaw("leads") == "true" })
}

func masterMain(r *Role) error {
	var spec MasterSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	m, err := embedded.Start(context.Background(), embedded.Config{
		Dir: spec.Dir, App: "etl", Handlers: spec.Handlers, FSync: spec.FSync, Port: spec.Port, Hub: spec.Hub, Share: spec.Share,
		Delivery: spec.Delivery, Stream: collector.StreamConfig{MaxBytes: spec.MaxBytes},
		Diagnostics: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	if err != nil {
		return err
	}
	r.Ready(CollectorStart{PID: os.Getpid()})
	return serve(r, func(word, rest string) (any, error) {
		switch word {
		case "env":
			return m.WorkerEnv(rest), nil
		case "leads":
			return m.Collector() != nil, nil
		}
		return handleCollectorCommand(m.Collector(), word)
	}, func() error { return m.Close(context.Background()) })
}

// handleCollectorCommand executes a command for a collector.
func handleCollectorCommand(c *collector.Collector, word string) (any, error) {
	switch word {
	case "stats":
		return c.Stats(), nil
	case "catchup":
		ctx, cancel := context.WithTimeout(context.Background(), HangTimeout)
		defer cancel()
		return nil, c.CatchUp(ctx)
	}
	return nil, fmt.Errorf("unknown command %q", word)
}

// serve replies to commands until the parent sends "stop", and then calls end.
func serve(r *Role, handle func(word, rest string) (any, error), end func() error) error {
	for {
		select {
		case command := <-r.Commands():
			word, rest, _ := strings.Cut(command, " ")
			v, err := handle(word, rest)
			if err != nil {
				v = map[string]string{"error": err.Error()}
			}
			r.Send(word, v)
		case <-r.Stopped():
			return end()
		}
	}
}

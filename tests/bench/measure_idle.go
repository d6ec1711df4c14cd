package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
)

const (
	idleWorkers = 1000
	idleSettle  = 5 * time.Second  // after this, every worker answers roll calls
	idleWindow  = 10 * time.Second // two roll calls
)

// idleWorkersCost measures what connected, silent workers cost a collector.
func idleWorkersCost(ctx context.Context, b *Bench) ([]Result, error) {
	current := filepath.Join(b.Dir, "idle-collector")
	build := exec.CommandContext(ctx, "go", "build", "-o", current, "./cmd/collector")
	build.Dir = "../.."
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the collector: %w: %s", err, out)
	}
	var results []Result
	for _, delivery := range []string{"direct", "stream"} {
		percent, err := idleCost(ctx, b, current, delivery)
		if err != nil {
			return nil, err
		}
		results = append(results, Result{
			What: "percent of a core that 1,000 idle workers cost the collector, " + delivery + " delivery",
			Got:  percent, Limit: 5, AtMost: true,
		})
	}
	return results, nil
}

// idleCost returns the collector's CPU time in percent of a core. Server and workers run in this process.
func idleCost(ctx context.Context, b *Bench, program, delivery string) (float64, error) {
	dir, err := os.MkdirTemp(b.Dir, "idle")
	if err != nil {
		return 0, err
	}
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: -1, NoSigs: true, NoLog: true, JetStream: true, StoreDir: dir})
	if err != nil {
		return 0, err
	}
	s.Start()
	defer s.Shutdown()
	if !s.ReadyForConnections(time.Minute) {
		return 0, errors.New("nats-server is not ready")
	}
	r := b.round(ctx, dir)
	defer r.kill()
	if _, err := r.Start(exec.Command(program, "run", "--nats-url", s.ClientURL(), "--delivery", delivery)); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for i := range idleWorkers {
		p, err := publisher.New(publisher.Config{App: "bench", Worker: fmt.Sprint("w", i), Buffer: 1 << 20, NATS: natsserver.Config{URL: s.ClientURL()}})
		if err != nil {
			return 0, err
		}
		defer p.Close(ctx)
		p.Logger("").Info("idle from now on")
		if err := p.Flush(ctx); err != nil {
			return 0, err
		}
	}
	time.Sleep(idleSettle)
	return r.percentOfCore(), ctx.Err()
}

package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/bench/job"
	"github.com/logbraid/logbraid/tests/lib/delay"
)

// A loneCase is one life of a worker with a buffer directory and no master.
type loneCase struct {
	what        string
	errors      int // the time of their calls is measured; without any, the time from exec until the program runs
	liveBuffers int
	roundTrip   time.Duration
	turns       int     // in each round
	maxAddedMS  float64 // 0: the target is a ratio
}

// loneWorker measures what the waits for a crash loop cost a worker that is not in one.
func loneWorker(ctx context.Context, b *Bench) (results []Result, _ error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	for _, c := range []loneCase{
		{what: "a healthy start", turns: 100},
		{what: "a start beside 200 live buffers", liveBuffers: 200, turns: 20, maxAddedMS: 25},
		{what: "a flood of errors", errors: b.Load.Records, turns: 2},
		{what: "one early error", errors: 1, turns: 20, maxAddedMS: noLimit},
		{what: "one early error at 50 ms", errors: 1, roundTrip: 50 * time.Millisecond, turns: 2, maxAddedMS: noLimit},
	} {
		pair, err := c.compare(ctx, b, filepath.Join(dir, "worker"))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.what, err)
		}
		result := compareCosts(c.what, pair, 1.05)
		if c.maxAddedMS > 0 {
			result = Result{What: c.what + ": added ms", Got: pair.Ours - pair.Theirs, Limit: c.maxAddedMS, AtMost: true}
			result.Detail = fmt.Sprintf("%s ms, the release %s ms", formatNumber(pair.Ours), formatNumber(pair.Theirs))
		}
		results = append(results, result.terminalOnly())
	}
	return results, nil
}

// compare runs today's worker and the release's in turns.
func (c loneCase) compare(ctx context.Context, b *Bench, oldWorker string) (Pair, error) {
	dir := filepath.Join(b.Dir, "lone")
	defer os.RemoveAll(dir)
	address, stop, err := startPipeline(ctx, filepath.Join(dir, "logs"), "json://"+dir+"/logs/app.jsonl?rotate=100MiB&keep=1")
	if err != nil {
		return Pair{}, err
	}
	defer stop()
	if c.roundTrip > 0 {
		proxy, err := delay.Listen(address, c.roundTrip)
		if err != nil {
			return Pair{}, err
		}
		defer proxy.Close()
		address = proxy.Addr().String()
	}
	for range c.liveBuffers {
		id := record.Identity{App: "etl", Worker: "sibling", Run: wire.NewRunID()}
		r, err := ring.Create(filepath.Join(dir, ring.FileName(id)), 16<<20, ring.Owner{Identity: id})
		if err != nil {
			return Pair{}, err
		}
		defer r.Close()
	}
	var millis [2][]float64
	for range b.Rounds * c.turns {
		for i, worker := range []string{b.Worker, oldWorker} {
			took, err := c.run(ctx, worker, "LOGBRAID_NATS_URL=nats://"+address, "LOGBRAID_BUFFER_DIR="+dir)
			if err != nil {
				return Pair{}, err
			}
			millis[i] = append(millis[i], took.Seconds()*1e3)
		}
	}
	return Pair{theRelease, median(millis[0]), median(millis[1]), "ms"}, nil
}

func (c loneCase) run(ctx context.Context, worker string, env ...string) (time.Duration, error) {
	cmd := exec.CommandContext(ctx, worker)
	cmd.Env = append(job.Job{Records: c.errors}.Env(), job.RoleVariable+"=lone-worker")
	cmd.Env = append(cmd.Env, env...)
	cmd.Stderr = os.Stderr
	launched := time.Now()
	out, err := cmd.Output()
	if err != nil {
		return 0, err
	}
	var began, calls int64
	_, err = fmt.Sscan(string(out), &began, &calls)
	if c.errors == 0 {
		return time.Unix(0, began).Sub(launched), err
	}
	return time.Duration(calls), err
}

// startPipeline runs a NATS server and a collector in this process.
func startPipeline(ctx context.Context, logs, handler string) (address string, stop func(), _ error) {
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: -1, NoSigs: true, NoLog: true})
	if err != nil {
		return "", nil, err
	}
	s.Start()
	if !s.ReadyForConnections(time.Minute) {
		s.Shutdown()
		return "", nil, errors.New("nats-server is not ready")
	}
	c, err := collector.Start(ctx, collector.Config{
		Dir:         logs,
		Handlers:    []string{handler},
		FSync:       "never",
		NATS:        natsserver.Config{URL: s.ClientURL()},
		Diagnostics: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		s.Shutdown()
		return "", nil, err
	}
	return s.Addr().String(), func() { _ = c.Close(ctx); s.Shutdown() }, nil
}

//go:build unix

package harness

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/collector"
)

// A CollectorSpec describes a collector that uses an external server.
type CollectorSpec struct {
	URL      string
	Dir      string
	Handlers []string // empty: json://DIR/app.jsonl
	FSync    string
	Prefix   string // subject prefix; "": logs
	Delivery string // direct or stream; "": direct
	Stream   string // the stream's name; "": the product's default
	MaxBytes int64  // of the stream; 0: the product's default
	Replicas int    // likewise
	// Duplicates is the stream's duplicate window; 0: the product's default.
	Duplicates time.Duration
	// Clock, if not zero, is the collector's fake time. Only SetClock changes it.
	Clock time.Time
}

// A CollectorStart is the payload of a collector's "ready" line.
type CollectorStart struct {
	PID int
}

// A Collector is pkg/collector in a child process.
type Collector struct {
	*Process
	Dir string
	PID int // of the collector itself; when it is traced, Pid returns the tracer's
}

// StartCollector starts a collector and waits until it is subscribed.
func StartCollector(t testing.TB, spec CollectorSpec, options ...Option) *Collector {
	t.Helper()
	c := LaunchCollector(t, spec, options...)
	c.waitReady()
	return c
}

// LaunchCollector starts a collector without waiting, for tests in which it fails to start or is killed before it is ready.
func LaunchCollector(t testing.TB, spec CollectorSpec, options ...Option) *Collector {
	t.Helper()
	p := Start(t, applyOptions(Command{Name: "collector", Role: "collector", Spec: spec}, options))
	return &Collector{Process: p, Dir: spec.Dir}
}

// Restart starts the collector again on its directory and waits until it is subscribed.
func (c *Collector) Restart() {
	c.t.Helper()
	c.Process.Relaunch()
	c.waitReady()
}

func (c *Collector) waitReady() {
	c.t.Helper()
	var s CollectorStart
	c.WaitReady(&s)
	c.PID = s.PID
}

// Stats returns the collector's counters.
func (c *Collector) Stats() collector.Stats {
	c.t.Helper()
	var s collector.Stats
	c.Request("stats", &s)
	return s
}

// CatchUp waits until the collector has written everything that is in its stream now. In direct delivery there is nothing to
// wait for.
func (c *Collector) CatchUp() {
	c.t.Helper()
	if answer := c.RequestRaw("catchup"); answer != "null" {
		c.t.Fatalf("catch up: %s", answer)
	}
}

// SetClock sets the clock of a collector whose spec has one.
func (c *Collector) SetClock(to time.Time) {
	c.t.Helper()
	if answer := c.RequestRaw("clock " + to.Format(time.RFC3339Nano)); answer != "null" {
		c.t.Fatalf("set clock: %s", answer)
	}
}

// Path returns the path of a file in the log directory.
func (c *Collector) Path(name string) string { return filepath.Join(c.Dir, name) }

func collectorMain(r *Role) error {
	var spec CollectorSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	var clock struct {
		atomic.Pointer[time.Time]
		now func() time.Time // nil: the system clock
	}
	if !spec.Clock.IsZero() {
		clock.Store(&spec.Clock)
		clock.now = func() time.Time { return *clock.Load() }
	}
	c, err := collector.Start(context.Background(), collector.Config{
		Dir: spec.Dir, Handlers: spec.Handlers, FSync: spec.FSync, Prefix: spec.Prefix, Delivery: spec.Delivery,
		Stream: collector.StreamConfig{Name: spec.Stream, MaxBytes: spec.MaxBytes, Replicas: spec.Replicas, Duplicates: spec.Duplicates},
		Clock:  clock.now, Version: "test",
		NATS:        natsconn.Config{URL: spec.URL, Name: "collector under test"},
		Diagnostics: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	if err != nil {
		return err
	}
	r.Ready(CollectorStart{PID: os.Getpid()})
	return serve(r, func(word, rest string) (any, error) {
		if word == "clock" && clock.now != nil {
			to, err := time.Parse(time.RFC3339Nano, rest)
			if err == nil {
				clock.Store(&to)
			}
			return nil, err
		}
		return handleCollectorCommand(c, word)
	}, func() error { return c.Close(context.Background()) })
}

// WaitRunsEnded waits until all of a collector's runs have ended, and returns the counters of that moment. About a second after
// it drains a dead worker's buffer, the master reports the death in a separate short run. That run is briefly open, so
// counters read later may show an open run again.
func WaitRunsEnded(t testing.TB, stats func() collector.Stats) collector.Stats {
	t.Helper()
	var s collector.Stats
	Until(t, "all runs to have ended", func() bool {
		s = stats()
		return !slices.ContainsFunc(s.Runs, func(run collector.RunStats) bool { return !run.Ended })
	})
	return s
}

//go:build unix

// Package servers runs logbraid against NATS as operators set it up: with limits, other versions, leaf nodes, and as a
// partitioning cluster. Each set-up works, or the start is refused with the setting to change.
package servers

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

func guarded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), harness.HangTimeout)
	t.Cleanup(cancel)
	return ctx
}

// serve starts a server with JetStream and a configuration.
func serve(t *testing.T, config string) *harness.Server {
	t.Helper()
	return harness.StartServer(t, harness.ServerSpec{Store: t.TempDir(), Config: config})
}

func jetStream(t *testing.T, url string) jetstream.JetStream {
	t.Helper()
	nc, err := nats.Connect(url, nats.Timeout(harness.HangTimeout))
	testutil.Must(t, err)
	t.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	testutil.Must(t, err)
	return js
}

// A site is a collector in this process, with its directory.
type site struct {
	collector.Config
	t       *testing.T
	running *collector.Collector
	said    string // the file with its diagnostics
}

func newSite(t *testing.T, url, delivery string) *site {
	dir := t.TempDir()
	said, err := os.Create(filepath.Join(t.TempDir(), "diagnostics"))
	testutil.Must(t, err)
	s := &site{t: t, said: said.Name(), Config: collector.Config{
		Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, Delivery: delivery, NATS: natsserver.Config{URL: url},
		Diagnostics: slog.New(slog.NewTextHandler(said, nil)),
	}}
	t.Cleanup(func() {
		s.stop()
		if said.Close(); t.Failed() {
			t.Logf("the collector in %s said:\n%s", dir, text(s.said))
		}
	})
	return s
}

func text(file string) string {
	data, _ := os.ReadFile(file)
	return string(data)
}

func (s *site) start() *site {
	s.t.Helper()
	var err error
	s.running, err = collector.Start(guarded(s.t), s.Config)
	testutil.Must(s.t, err)
	return s
}

func (s *site) stop() {
	if s.running != nil {
		testutil.Must(s.t, s.running.Close(guarded(s.t)))
		s.running = nil
	}
}

// refuses expects a start that fails without waiting for its deadline.
func (s *site) refuses(with string) {
	s.t.Helper()
	var err error
	ctx := guarded(s.t)
	if s.running, err = collector.Start(ctx, s.Config); err == nil || ctx.Err() != nil || !strings.Contains(err.Error(), with) {
		s.t.Fatalf("want a refusal that names %q: %v", with, err)
	}
}

// waits expects a start that goes on trying, and says why.
func (s *site) waits(saying string) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(guarded(s.t))
	defer cancel()
	ended := make(chan error, 1)
	go func() { _, err := collector.Start(ctx, s.Config); ended <- err }()
	harness.Until(s.t, "the collector to name "+saying, func() bool { return strings.Contains(text(s.said), saying) })
	if cancel(); <-ended == nil {
		s.t.Fatal("it started")
	}
}

func (s *site) count(what string) int {
	return strings.Count(text(filepath.Join(s.Dir, "app.jsonl")), what)
}

// log runs a worker that logs n rows.
func (s *site) log(n int) {
	s.t.Helper()
	pub, err := publisher.New(publisher.Config{NATS: s.NATS, App: "etl", Worker: "w1"})
	testutil.Must(s.t, err)
	for i := range n {
		pub.Logger("load").Info("row", slog.Int("n", i))
	}
	testutil.Must(s.t, pub.Flush(guarded(s.t)))
	testutil.Must(s.t, pub.Close(guarded(s.t)))
}

func (s *site) hasRows(n int) {
	s.t.Helper()
	harness.Until(s.t, fmt.Sprint(n, " rows in the log"), func() bool { return s.count(`"msg":"row"`) == n })
}

func (s *site) consumer(durable string) *consumer.Consumer {
	s.t.Helper()
	cfg := consumer.Config{NATS: s.NATS, Delivery: s.Delivery, Durable: durable}
	if durable != "" {
		cfg.Since = time.Unix(0, 0)
	}
	c, err := consumer.Start(guarded(s.t), cfg)
	testutil.Must(s.t, err)
	s.t.Cleanup(func() { c.Close() })
	return c
}

// readRows expects n rows without a gap.
func readRows(t *testing.T, c *consumer.Consumer, n int) {
	t.Helper()
	for _, err := range c.Records(guarded(t)) {
		testutil.Must(t, err)
		if n--; n == 0 {
			return
		}
	}
	t.Fatalf("%d rows did not reach the consumer", n)
}

// works starts the collector, and follows records into the log, to consumers, and out of the stream.
func (s *site) works() {
	s.t.Helper()
	s.start()
	readers := []*consumer.Consumer{s.consumer("")}
	if s.Delivery == "stream" {
		readers = append(readers, s.consumer("analyst"))
	}
	s.log(300)
	s.hasRows(300)
	for _, c := range readers {
		readRows(s.t, c, 300)
		go func() {
			for range c.Records(s.t.Context()) {
			}
		}()
	}
	harness.Until(s.t, "a healthy collector and a purged stream", func() bool {
		now := s.running.Stats()
		return now.Blocked == "" && (now.Stream == nil || now.Stream.Trouble == "" && now.Stream.Messages == 1 && now.Stream.Last > 1)
	})
}

// together runs subtests at once, however few processors there are: they mostly wait.
func together(t *testing.T, tests map[string]func(*testing.T)) {
	t.Parallel()
	var running sync.WaitGroup
	for name, test := range tests {
		running.Go(func() { t.Run(name, test) })
	}
	running.Wait()
}

func bothDeliveries(t *testing.T, test func(t *testing.T, delivery string)) {
	together(t, map[string]func(*testing.T){
		"direct": func(t *testing.T) { test(t, "direct") },
		"stream": func(t *testing.T) { test(t, "stream") },
	})
}

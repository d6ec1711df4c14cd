//go:build integration && unix

// Package servers runs logbraid against NATS as operators set it up: with limits, other versions, leaf nodes, and as a
// partitioning cluster. Each set-up works, or the start is refused with the setting to change.
// The tests of roles, credentials and TLS use the configuration in deploy/nats. Those of OTLP export need VictoriaLogs:
//
//	go install github.com/VictoriaMetrics/VictoriaLogs/app/victoria-logs@v1.52.5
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

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) {
	harness.Main(m.Run, map[string]harness.RoleFunc{"traced": tracedMain, "export": exportMain})
}

func timeoutContext(t *testing.T) context.Context {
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
	nc := natsclient.Connect(t, url)
	return natsclient.JetStream(nc)
}

// A testCollector is a collector in this process, with its directory.
type testCollector struct {
	collector.Config
	t               *testing.T
	running         *collector.Collector
	diagnosticsFile string // the file with its diagnostics
}

func newTestCollector(t *testing.T, url, delivery string) *testCollector {
	dir := t.TempDir()
	said, err := os.Create(filepath.Join(t.TempDir(), "diagnostics"))
	testutil.Must(t, err)
	s := &testCollector{t: t, diagnosticsFile: said.Name(), Config: collector.Config{
		Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, Delivery: delivery, NATS: natsserver.Config{URL: url},
		Diagnostics: slog.New(slog.NewTextHandler(said, nil)),
	}}
	t.Cleanup(func() {
		s.stop()
		if said.Close(); t.Failed() {
			t.Logf("the collector in %s said:\n%s", dir, text(s.diagnosticsFile))
		}
	})
	return s
}

func text(file string) string {
	data, _ := os.ReadFile(file)
	return string(data)
}

func (s *testCollector) start() *testCollector {
	s.t.Helper()
	var err error
	s.running, err = collector.Start(timeoutContext(s.t), s.Config)
	testutil.Must(s.t, err)
	return s
}

func (s *testCollector) stop() {
	if s.running != nil {
		testutil.Must(s.t, s.running.Close(timeoutContext(s.t)))
		s.running = nil
	}
}

// expectStartFails expects a start that fails without waiting for its deadline.
func (s *testCollector) expectStartFails(with string) {
	s.t.Helper()
	var err error
	ctx := timeoutContext(s.t)
	if s.running, err = collector.Start(ctx, s.Config); err == nil || ctx.Err() != nil || !strings.Contains(err.Error(), with) {
		s.t.Fatalf("want a refusal that names %q: %v", with, err)
	}
}

// expectStartRetries expects a start that goes on trying, and says why.
func (s *testCollector) expectStartRetries(message string) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(timeoutContext(s.t))
	defer cancel()
	ended := make(chan error, 1)
	go func() { _, err := collector.Start(ctx, s.Config); ended <- err }()
	harness.Until(s.t, "the collector to name "+message, func() bool { return strings.Contains(text(s.diagnosticsFile), message) })
	if cancel(); <-ended == nil {
		s.t.Fatal("it started")
	}
}

func (s *testCollector) count(what string) int {
	return strings.Count(text(filepath.Join(s.Dir, "app.jsonl")), what)
}

// log runs a worker that logs n rows.
func (s *testCollector) log(n int) {
	s.t.Helper()
	pub, err := publisher.New(publisher.Config{NATS: s.NATS, App: "etl", Worker: "w1"})
	testutil.Must(s.t, err)
	for i := range n {
		pub.Logger("load").Info("row", slog.Int("n", i))
	}
	testutil.Must(s.t, pub.Flush(timeoutContext(s.t)))
	testutil.Must(s.t, pub.Close(timeoutContext(s.t)))
}

func (s *testCollector) expectRows(n int) {
	s.t.Helper()
	harness.Until(s.t, fmt.Sprint(n, " rows in the log"), func() bool { return s.count(`"msg":"row"`) == n })
}

func (s *testCollector) consumer(durable string) *consumer.Consumer {
	s.t.Helper()
	cfg := consumer.Config{NATS: s.NATS, Delivery: s.Delivery, Durable: durable}
	if durable != "" {
		cfg.Since = time.Unix(0, 0)
	}
	c, err := consumer.Start(timeoutContext(s.t), cfg)
	testutil.Must(s.t, err)
	s.t.Cleanup(func() { c.Close() })
	return c
}

// readRows expects n rows without a gap.
func readRows(t *testing.T, c *consumer.Consumer, n int) {
	t.Helper()
	for _, err := range c.Records(timeoutContext(t)) {
		testutil.Must(t, err)
		if n--; n == 0 {
			return
		}
	}
	t.Fatalf("%d rows did not reach the consumer", n)
}

// checkEndToEnd starts the collector, and follows records into the log, to consumers, and out of the stream.
func (s *testCollector) checkEndToEnd() {
	s.t.Helper()
	s.start()
	readers := []*consumer.Consumer{s.consumer("")}
	if s.Delivery == "stream" {
		readers = append(readers, s.consumer("analyst"))
	}
	s.log(300)
	s.expectRows(300)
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

// runConcurrently runs subtests at once, however few processors there are: they mostly wait.
func runConcurrently(t *testing.T, tests map[string]func(*testing.T)) {
	t.Parallel()
	var running sync.WaitGroup
	for name, test := range tests {
		running.Go(func() { t.Run(name, test) })
	}
	running.Wait()
}

func bothDeliveries(t *testing.T, test func(t *testing.T, delivery string)) {
	runConcurrently(t, map[string]func(*testing.T){
		"direct": func(t *testing.T) { test(t, "direct") },
		"stream": func(t *testing.T) { test(t, "stream") },
	})
}

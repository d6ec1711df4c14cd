//go:build integration

package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const otlpToken = "0123456789abcdef"

// parties are the clients of a site. The messages of the worker's records are 1 to logged, and those sent by OTLP 1 to posted.
type parties struct {
	collector   *collector.Collector
	input       *otlpin.Server
	worker      *publisher.Publisher
	readers     map[string]*reader
	diagnostics testutil.Buffer

	logged, posted int
	padding        string // a field of each record
}

func (s *site) logger(party string) *slog.Logger {
	return slog.New(slog.NewTextHandler(&s.diagnostics, nil)).With("party", party)
}

// startReceivers starts the servers, the collector and its OTLP input.
func (s *site) startReceivers() {
	s.Cleanup(func() {
		s.stopServers()
		if s.Failed() {
			s.Log(s.diagnostics.String())
		}
	})
	s.restart(s.right)
	s.startCollector()
	s.startInput()
	s.readers = map[string]*reader{}
}

// start starts servers and clients, and waits until records flow.
func (s *site) start() {
	s.startReceivers()
	s.startReader("live", consumer.Config{})
	s.startReader("group", consumer.Config{Group: "g"})
	if s.delivery == "stream" {
		s.startReader("durable", consumer.Config{Durable: "d"})
	}
	s.worker = s.startWorker()
	s.awaitSubscriptions()
	s.runFor(6 * time.Second)
	s.awaitFlow()
}

// awaitSubscriptions logs uncounted records until each consumer has one. A subscription reaches the worker's server only after
// the consumer's own has confirmed it, and a group gets no Gap for what it misses in between.
func (s *site) awaitSubscriptions() {
	s.Helper()
	for name, r := range s.readers {
		s.until("the subscription of the "+name+" consumer", func() bool {
			s.worker.Logger("probe").Info("probe")
			return r.is(func() bool { return r.hasProbe })
		})
	}
}

func (s *site) closeAtEnd(closeParty func(context.Context) error) {
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		_ = closeParty(ctx)
	})
}

func (s *site) startCollector() {
	cfg := collector.Config{
		Dir: s.path("logs"), Delivery: s.delivery, FSync: "never", NATS: s.login("collector"), Diagnostics: s.logger("collector"),
		Handlers: []string{"json://" + filepath.ToSlash(s.path("logs/app.jsonl"))},
		Stream:   collector.StreamConfig{Keep: "1h", MaxBytes: 64 << 20},
	}
	if len(s.nodes) == 3 {
		cfg.Stream.Replicas = 3
		s.until("the cluster", func() bool { return s.nodes[0].server.Load().Healthz(nil).Error == "" })
	}
	var err error
	s.collector, err = collector.Start(testutil.Context(s), cfg)
	testutil.Must(s, err)
	s.closeAtEnd(s.collector.Close)
}

func (s *site) startInput() {
	var err error
	s.input, err = otlpin.New(otlpin.Config{
		NATS: s.login("otlp"), Prefix: "logs", Stream: "LOGS", Diagnostics: s.logger("otlp"),
		Stalled:   func() bool { return s.collector.Summary().Stalled != "" },
		OnRefused: private.Of(s.collector).ReportRefused,
	}, otlpToken)
	testutil.Must(s, err)
	s.Cleanup(func() { s.input.Close(context.Background()) })
}

func (s *site) startWorker() *publisher.Publisher {
	p, err := publisher.New(publisher.Config{
		App: "etl", Worker: "w1", NATS: s.login("w1"), Diagnostics: s.logger("worker"), Buffer: 4 << 20, NoCrashOutput: true,
	})
	testutil.Must(s, err)
	s.closeAtEnd(p.Close)
	return p
}

// A reader is what a consumer has received.
type reader struct {
	mu   sync.Mutex
	seen map[int]bool // the numbers of the worker's records
	last int
	gaps int
	err  error // that ended it

	hasProbe bool
}

func (s *site) startReader(name string, cfg consumer.Config) {
	cfg.Delivery = s.delivery
	cfg.NATS = s.login("analyst")
	cfg.Diagnostics = s.logger(name)
	c, err := consumer.Start(testutil.Context(s), cfg)
	testutil.Must(s, err)
	r := &reader{seen: map[int]bool{}}
	s.readers[name] = r
	var reading sync.WaitGroup
	reading.Go(func() {
		for rec, err := range c.Records(s.Context()) {
			r.add(rec, err)
		}
	})
	s.Cleanup(func() {
		reading.Wait()
		_ = c.Close()
	})
}

func (r *reader) add(rec record.Record, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case errors.As(err, new(*consumer.Gap)):
		r.gaps++
	case err != nil:
		r.err = err
	case rec.Logger == "probe":
		r.hasProbe = true
	case rec.Logger == "worker":
		n, _ := strconv.Atoi(rec.Msg)
		r.seen[n] = true
		r.last = max(r.last, n)
	}
}

// is evaluates a condition under the reader's lock.
func (r *reader) is(condition func() bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return condition()
}

// tick logs a record, and posts one. As an SDK does, it posts the same one again after a failure.
func (s *site) tick() {
	s.logged++
	s.worker.Logger("worker").Info(strconv.Itoa(s.logged), slog.String("padding", s.padding))

	body := fmt.Sprintf(`{"resourceLogs":[{"scopeLogs":[{"scope":{"name":"otlp"},"logRecords":[{"body":{"stringValue":"%d"},`+
		`"attributes":[{"key":"padding","value":{"stringValue":"%s"}}]}]}]}]}`, s.posted+1, s.padding)
	request := httptest.NewRequest(http.MethodPost, "/v1/logs", strings.NewReader(body))
	request.Header = http.Header{"Authorization": {"Bearer " + otlpToken}, "Content-Type": {"application/json"}}
	response := httptest.NewRecorder()
	s.input.ServeHTTP(response, request)
	if response.Code == http.StatusOK {
		s.posted++
	}
}

func (s *site) runFor(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(2 * time.Second) {
		s.tick()
	}
}

func (s *site) until(what string, done func() bool) {
	s.Helper()
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(time.Second) {
		if time.Now().After(end) {
			s.Fatal("timed out waiting for", what)
		}
	}
}

// runUntil is until, under traffic.
func (s *site) runUntil(what string, done func() bool) {
	s.Helper()
	s.until(what, func() bool {
		if done() {
			return true
		}
		s.tick()
		return false
	})
}

func (s *site) report() status.Report { return admin.NewReport(s.collector.Summary(), s.input) }

// health returns the reason that /readyz gives, or healthy.
func (s *site) health() string {
	if err := s.report().Health(); err != nil {
		return err.Error()
	}
	return healthy
}

const healthy = "is healthy"

type storedRecord struct{ Logger, Msg, Padding string }

// stored returns the log's records from "worker" or "otlp".
func (s *site) stored(logger string) (records []storedRecord) {
	for line := range strings.Lines(testutil.ReadFile(s, s.path("logs/app.jsonl"))) {
		var r storedRecord
		if json.Unmarshal([]byte(line), &r) == nil && r.Logger == logger { // the last line may be unfinished
			records = append(records, r)
		}
	}
	return records
}

// awaitFlow waits until new records reach the log and every consumer, and the collector is healthy.
func (s *site) awaitFlow() {
	s.Helper()
	logged, posted := s.logged, s.posted
	s.runUntil("the worker's records", func() bool { return len(s.stored("worker")) > logged })
	s.runUntil("the OTLP input", func() bool { return s.posted > posted })
	for name, r := range s.readers {
		s.runUntil("the "+name+" consumer", func() bool { return r.is(func() bool { return r.last > logged }) })
	}
	s.until("health", func() bool { return s.health() == healthy })
}

// checkCounts compares the log and the consumers with what was sent.
func (s *site) checkCounts() {
	s.Helper()
	s.until("all of the worker's records", func() bool { return len(s.stored("worker")) >= s.logged })
	for i, r := range s.stored("worker") {
		if r.Msg != strconv.Itoa(i+1) {
			s.Fatalf("the worker's record %d is %q", i+1, r.Msg)
		}
	}
	s.until("all OTLP records", func() bool {
		distinct := map[string]bool{}
		for _, r := range s.stored("otlp") {
			distinct[r.Msg] = true
		}
		return len(distinct) >= s.posted
	})
	for name, r := range s.readers {
		s.until("all records at the "+name+" consumer", func() bool {
			return r.is(func() bool { return len(r.seen) == s.logged || s.delivery == "direct" && r.gaps > 0 })
		})
	}
	s.until("a complete verdict", func() bool { return s.report().Verdict.Complete() })
}

package sim

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const bypassError = "records may bypass this log"

func TestUserStreamIsReportedOnce(t *testing.T) {
	for name, start := range map[string]func(*sharedServer){
		"new log": func(s *sharedServer) { s.start("direct") },
		"closed stream": func(s *sharedServer) {
			s.start("stream")
			s.start("direct")
		},
		"partitions": func(s *sharedServer) {
			s.mapPartitions()
			s.start("direct", takeBothPartitions)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateSharedServer(t, func(s *sharedServer) {
				start(s)
				s.expectBypassErrors(20*time.Second, 0)
				testutil.Value(s.js.CreateOrUpdateStream(s.Context(), obviousStream()))
				s.runJob()
				s.expectBypassErrors(30*time.Second, 1)
				s.restartServer(time.Second, false)
				s.expectBypassErrors(time.Minute, 1)
				log := string(testutil.Value(os.ReadFile(s.logPath())))
				if !strings.Contains(log, ownStreamSteps) || strings.Contains(log, "restart") {
					s.Errorf("want the steps and no advice to restart:\n%s", log)
				}
				s.expectCompleteLog(20)
				s.expectStored("LOGS", "row", 20)
			})
		})
	}
}

// expectBypassErrors lets time pass, and then expects a healthy collector that has logged so many errors.
func (s *sharedServer) expectBypassErrors(after time.Duration, want int) {
	s.Helper()
	time.Sleep(after)
	if got, blocked := s.countLogged(bypassError), s.collector.Stats().Blocked; got != want || blocked != "" {
		s.Fatalf("got %d errors and blocked %q, want %d and a healthy collector", got, blocked, want)
	}
}

func TestUserStreamWithOtherNameOrSubjectsIsLeftAlone(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(jetstream.StreamConfig{Name: "ANALYTICS", Subjects: []string{"logs.>"}})
		s.create(jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"orders"}})
		s.storeOrder()
		k := s.newWorker().log(20)
		time.Sleep(5 * time.Second)
		s.start("direct")
		s.close(k)
		s.expectBypassErrors(30*time.Second, 0)
		s.expectBothComplete()
		s.expectStored("LOGS", "order", 1)
	})
}

func TestUserStreamWithPartOfTheSubjects(t *testing.T) {
	allApps := func(s *sharedServer) { s.start("direct") }
	oneApp := func(s *sharedServer) {
		s.start("direct", func(c *collector.Config) { c.Apps = []string{"sim"} })
	}
	partitions := func(s *sharedServer) {
		s.mapPartitions()
		s.start("direct", takeBothPartitions)
	}
	for name, tt := range map[string]struct {
		start        func(*sharedServer)
		subject      string
		noAck        bool
		errors, rows int // errors in the log, and rows in the stream
	}{
		"no_ack":                   {start: allApps, subject: "*.*.audit", noAck: true},
		"every worker":             {start: oneApp, subject: "logs.*.*", errors: 1, rows: 20},
		"a possible worker":        {start: oneApp, subject: "logs.*.errors", errors: 1},
		"no worker":                {start: oneApp, subject: "logs.*.*.*"},
		"another app":              {start: oneApp, subject: "logs.shop.*"},
		"partitions, no_ack":       {start: partitions, subject: "logs.*.*.*", noAck: true, rows: 20},
		"partitions, every worker": {start: partitions, subject: "logs.*.*.*", errors: 1, rows: 20},
		"partitions, no worker":    {start: partitions, subject: "logs.*.errors"},
	} {
		t.Run(name, func(t *testing.T) {
			simulateSharedServer(t, func(s *sharedServer) {
				s.create(jetstream.StreamConfig{Name: "LOGS", Subjects: []string{tt.subject}, NoAck: tt.noAck})
				testutil.Must(s, s.js.Conn().Publish(strings.ReplaceAll(tt.subject, "*", "shop"), []byte(`{"msg":"order"}`)))
				s.until("the order", func() bool { return s.countStored("LOGS", "order") == 1 })
				tt.start(s)
				s.runJob()
				s.expectBypassErrors(30*time.Second, tt.errors)
				s.expectCompleteLog(20)
				s.expectStored("LOGS", "order", 1)
				s.expectStored("LOGS", "row", tt.rows)
			})
		})
	}
}

func TestUserStreamWithAllSubjectsIsRefusedDespiteNoAck(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(obviousStream())
		s.runJob()
		s.edit("LOGS", func(c *jetstream.StreamConfig) { c.NoAck = true })
		s.expectRefusal(collector.Config{}, ownStreamSteps)
	})
}

func TestAdviceToRestartForCollectorStream(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.start("direct")
		s.create(collectorStream())
		s.until("the advice", func() bool { return strings.Contains(s.collector.Stats().Blocked, "restart the collector") })
		s.stopCollector()
		s.runJob()
		s.start("direct")
		s.expectBypassErrors(30*time.Second, 1)
		s.expectCompleteLog(20)
	})
}

func TestCollectorIsHealthyOnceCollectorStreamIsGone(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.start("direct")
		s.create(collectorStream())
		s.until("an unhealthy collector", func() bool { return s.collector.Stats().Blocked != "" })
		testutil.Must(s, s.js.DeleteStream(s.Context(), "LOGS"))
		s.expectBypassErrors(30*time.Second, 1)
		s.runJob()
		s.expectCompleteLog(20)
	})
}

func TestUserStreamIsDrainedOnceACollectorHasReadIt(t *testing.T) {
	for _, log := range []string{"same log", "new log"} {
		t.Run(log, func(t *testing.T) {
			simulateSharedServer(t, func(s *sharedServer) {
				s.create(losslessStream())
				s.start("stream")
				s.stopCollector()
				s.runJob()
				if log == "new log" {
					s.settings = func(c *collector.Config) { c.Delivery = "direct" }
					s.nextDirectory()
				}
				s.start("direct")
				s.expectCompleteLog(20)
			})
		})
	}
}

func TestUserStreamAdoptionIsReportedOnce(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		expectWarnings := func(want int) {
			s.Helper()
			text := string(testutil.Value(os.ReadFile(s.diagnostics.Name())))
			if got := strings.Count(text, "adopting a stream that no collector created: the collector purges"); got != want {
				s.Fatalf("got %d warnings, want %d:\n%s", got, want, text)
			}
		}
		s.create(losslessStream())
		for _, delivery := range []string{"stream", "stream", "direct", "stream"} {
			s.start(delivery)
			s.start(delivery)
			s.runJob()
			expectWarnings(1)
		}

		s.links[0].cut(5 * time.Second) // the user replaces it under the running collector
		testutil.Must(s, s.js.DeleteStream(s.Context(), "LOGS"))
		s.create(losslessStream())
		time.Sleep(20 * time.Second)
		expectWarnings(2)

		s.stopCollector()
		testutil.Must(s, s.js.DeleteStream(s.Context(), "LOGS"))
		s.start("stream") // creates its own
		expectWarnings(2)
	})
}

func TestEchoIsNoAcknowledgement(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		testutil.Value(s.js.Conn().Subscribe("logs.>", func(m *nats.Msg) { _ = m.Respond(m.Data) }))
		testutil.Must(s, s.js.Conn().Flush())
		workers := []*worker{s.newWorker().log(1), s.newWorker().log(1, slog.String("stream", "LOGS"))}
		time.Sleep(10 * time.Second)
		s.start("direct")
		for _, k := range workers {
			s.close(k)
		}
		s.expectCompleteLog(2)
	})
}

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

func TestUserStreamStaysOursOnceACollectorHasReadIt(t *testing.T) {
	for _, delivery := range []string{"direct", "stream"} {
		for _, evidence := range []string{"both", "position consumer", "log"} {
			t.Run(delivery+"/"+evidence, func(t *testing.T) {
				simulateSharedServer(t, func(s *sharedServer) {
					s.createReadStream(losslessStream())
					s.runJob()
					switch evidence {
					case "position consumer":
						s.settings = func(c *collector.Config) { c.Delivery = delivery }
						s.nextDirectory()
					case "log":
						for name := range testutil.Value(s.js.Stream(s.Context(), "LOGS")).ConsumerNames(s.Context()).Name() {
							testutil.Must(s, s.js.DeleteConsumer(s.Context(), "LOGS", name))
						}
					}
					s.start(delivery)
					s.quiesce()
					if missing := s.missingRecords(); len(missing) > 0 {
						s.Errorf("the logs lack %v", missing)
					}
				})
			})
		}
	}
}

func TestStreamFromAServerWithoutMetadataStaysOurs(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		c := collectorStream()
		c.Metadata = nil
		s.create(c)
		s.runJob()
		s.start("stream")
		s.expectCompleteLog(20)
	})
}

func TestUserStreamThatReplacesOursIsLeftAlone(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.start("stream")
		s.runJob()
		s.quiesce()
		s.links[0].cut(5 * time.Second) // or the running collector would create its own again
		testutil.Must(s, s.js.DeleteStream(s.Context(), "LOGS"))
		s.create(losslessStream())
		for range 5 {
			testutil.Value(s.js.Publish(s.Context(), "logs.shop.orders", []byte(`{"msg":"order"}`)))
		}
		time.Sleep(time.Minute)
		if trouble := s.collector.Stats().Stream.Trouble; !strings.Contains(trouble, markAdvice) {
			s.Errorf("got the trouble %q, want %q", trouble, markAdvice)
		}
		if got := s.countLogged("the stream may lose records"); got != 1 {
			s.Errorf("the log has %d errors about the stream, want 1", got)
		}
		s.expectRefusal(collector.Config{Delivery: "stream"}, markAdvice)
		s.expectRefusal(collector.Config{Delivery: "direct"}, ownStreamSteps)
		s.expectStored("LOGS", "order", 5)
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

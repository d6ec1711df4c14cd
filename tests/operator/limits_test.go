//go:build integration

package operator

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestNarrowRoleIsNotRetried(t *testing.T) {
	for name, c := range map[string]struct {
		delivery string
		narrow   func(*setup)
	}{
		"no optional subjects": {"direct", dropOptionalSubjects},
		"no roll calls":        {"direct", dropRollCalls},
		"a collector that only pulls": {"stream", func(c *setup) {
			c.roles["collector"] = `{publish: ">", subscribe: "_INBOX.>"}`
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, c.delivery, func(s *site) {
				c.narrow(&s.right)
				s.start()
				s.checkCounts()
				if c.delivery == "stream" { // the collector samples its subjects once in each pause, and heartbeats would make many
					testutil.Must(s, s.worker.Close(s.Context()))
				}
				time.Sleep(10 * time.Second)
				n := s.nodes[0]
				violations, dials := n.violations.Load(), n.dials.Load()
				time.Sleep(time.Minute)
				if got := n.violations.Load(); got != violations || got == 0 {
					s.Errorf("got %d violations at first and %d a minute later, want some and then no more", violations, got)
				}
				if got := n.dials.Load() - dials; got != 0 || s.health() != healthy {
					s.Errorf("got %d reconnects and %q, want none and a healthy collector", got, s.health())
				}
			})
		})
	}
}

func TestRequestForTasksRetriesRollCalls(t *testing.T) {
	simulate(t, "direct", func(s *site) {
		dropRollCalls(&s.right)
		s.start()
		s.reload(shippedSetup(s.T))
		s.awaitControl()
	})
}

func TestLastingRefusalCausesOneReconnect(t *testing.T) {
	simulate(t, "direct", func(s *site) {
		s.start()
		dials := s.nodes[0].dials.Load()
		undo := setRole("collector", otherRole)(s)
		for range 300 {
			time.Sleep(time.Second)
			if got := s.health(); !strings.Contains(got, `"logs.>"`) {
				s.Fatalf("got %q, want health to name the subject throughout", got)
			}
		}
		undo()
		time.Sleep(35 * time.Second)
		if got := s.nodes[0].dials.Load() - dials; got != 1 || s.health() != healthy {
			s.Errorf("got %d reconnects and %q, want one and a healthy collector", got, s.health())
		}
	})
}

func TestLoweredPayloadIsForgotten(t *testing.T) {
	lowerServer := func(c *setup) { c.serverOptions = "max_payload: 16KB" }
	for name, c := range map[string]struct {
		delivery string
		lower    func(*setup)
		raise    func(*site, setup)
	}{
		"restart":         {"direct", lowerServer, (*site).restart},
		"reload":          {"stream", lowerServer, (*site).reload},
		"account's limit": {"direct", func(c *setup) { c.accountLimits = "max_payload: 16384" }, (*site).reload},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, c.delivery, func(s *site) {
				expectPadding := func(least, most int) {
					s.Helper()
					s.awaitFlow()
					s.checkCounts()
					for _, party := range []string{"worker", "otlp"} {
						records := s.stored(party)
						if got := len(records[len(records)-1].Padding); got < least || got > most {
							s.Errorf("%s: got a field of %d bytes, want %d to %d", party, got, least, most)
						}
					}
				}
				s.start()
				s.padding = strings.Repeat("x", 20_000)
				s.reload(s.right.with(c.lower))
				s.tick()
				s.until("health, without a request", func() bool { return s.health() == healthy })
				expectPadding(0, 16<<10)

				c.raise(s, s.right)
				time.Sleep(15 * time.Second)
				expectPadding(len(s.padding), len(s.padding))
			})
		})
	}
}

// The check for a raised max_payload takes a second connection. If none is free, it must not cost the first one.
func TestPayloadCheckWaitsForAFreeConnection(t *testing.T) {
	simulate(t, "direct", func(s *site) {
		lastPadding := func() int {
			s.awaitFlow()
			s.checkCounts()
			records := s.stored("worker")
			return len(records[len(records)-1].Padding)
		}
		s.start()
		noneFree := fmt.Sprint("max_connections: ", s.nodes[0].server.Load().NumClients())
		s.padding = strings.Repeat("x", 20_000)
		s.restart(s.right.with(func(c *setup) { c.serverOptions = noneFree + ", max_payload: 16KB" }))
		s.awaitFlow()
		before := s.diagnostics.String()
		s.reload(s.right.with(func(c *setup) { c.serverOptions = noneFree }))
		time.Sleep(30 * time.Second)
		if got := strings.TrimPrefix(s.diagnostics.String(), before); strings.Contains(got, "NATS") {
			s.Errorf("got diagnostics %q, want undisturbed connections", got)
		}
		if got := lastPadding(); got > 16<<10 {
			s.Fatalf("got a field of %d bytes, want the old limit while no connection is free", got)
		}
		s.reload(s.right)
		s.until("whole records", func() bool { return lastPadding() == len(s.padding) })
	})
}

func TestClosedConnectionFailsLiveness(t *testing.T) {
	simulate(t, "direct", func(s *site) {
		s.start()
		undo := byReload(func(c *setup) { c.serverOptions = "max_payload: 512" })(s)
		testutil.Must(s, s.connectOperator().PublishRequest("logs-stats", "_INBOX.operator.stats", nil)) // its answer is longer
		s.until("liveness to fail", func() bool { return s.report().Liveness() != nil })
		undo()
		for _, got := range []string{s.report().Liveness().Error(), s.health(), s.diagnostics.String()} {
			if !strings.Contains(got, "Maximum Payload Violation") {
				s.Errorf("got %q, want the cause", got)
			}
		}

		s.tick()
		testutil.Must(s, s.collector.Close(s.Context()))
		s.startCollector()
		s.awaitFlow()
		s.checkCounts()
		testutil.Must(s, s.collector.Close(s.Context()))
		testutil.Must(s, s.report().Liveness()) // a clean stop is no failure
	})
}

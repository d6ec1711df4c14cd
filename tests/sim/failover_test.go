package sim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	resumesWithin = 20 * time.Second
	yieldsWithin  = 5 * time.Second // after a thaw
)

// TestFailover kills, freezes and thaws both collectors of a pair at random, while workers log, close and start.
func TestFailover(t *testing.T) {
	n := 2
	if os.Getenv("CI") != "" {
		n = 8
	}
	for seed := range cmp.Or(*seeds, long.Or(n, 500)) {
		seed := uint64(*firstSeed + seed)
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			keep := func(cfg *collector.Config) { cfg.Stream.Keep = []string{"", "", "1h"}[seed%3] }
			simulatePair(t, keep, func(w *world, a, b *member) {
				(&pairTrial{trial: trial{world: w, rand: rand.New(rand.NewPCG(seed, 0))}, pair: [2]*member{a, b}}).run()
			})
		})
	}
}

type pairTrial struct {
	trial
	pair [2]*member

	clock   *worker     // logs one record per tick
	ticks   []time.Time // the time of each tick
	written uint64      // how many of those records a log has
	batches [2]uint64   // how many each member had committed at the last tick

	outage, thawed   time.Time // when a collector last failed or was the first to return; when one last thawed
	longest, overlap time.Duration
}

func (t *pairTrial) run() {
	t.clock = t.newWorker()
	t.newWorker()
	for range 10 {
		t.advance([]time.Duration{t.randomDuration(3 * time.Second), t.randomDuration(12 * time.Second), resumesWithin + t.randomDuration(5*time.Second)}[t.rand.IntN(3)])
		t.injectFault(t.pair[t.rand.IntN(2)])
		if t.rand.IntN(4) == 0 && slices.ContainsFunc(t.pair[:], (*member).isRunning) {
			t.close(t.liveWorkers()[1])
			t.newWorker()
		}
	}
	for _, m := range t.pair {
		if !m.isRunning() {
			t.restore(m)
		}
	}
	t.advance(resumesWithin)
	// Every seed ends with a freeze that outlasts a takeover, and then enough time to see which collector writes.
	active := t.pair[max(0, slices.IndexFunc(t.pair[:], func(m *member) bool { return m.hasRole(collector.RoleActive) }))]
	t.outage = time.Now()
	active.freeze()
	t.advance(6*time.Second + t.randomDuration(resumesWithin))
	t.restore(active)
	t.advance(resumesWithin + 5*time.Second)
	a, b := t.pair[0], t.pair[1]
	if !a.hasRole(collector.RoleActive) {
		a, b = b, a
	}
	if !a.hasRole(collector.RoleActive) || !b.hasRole(collector.RoleStandby) {
		t.Fatalf("want a healthy pair:\n%+v\n%+v", a.Stats(), b.Stats())
	}
	a.awaitWritten(t.liveWorkers()...)
	t.check()
	for _, k := range t.liveWorkers() {
		t.close(k)
	}
	a.awaitWritten()
	b.stop()
	a.stop()
	t.check()
	t.checkRead()
	t.Logf("writing paused for %s at most; both wrote for %s after a thaw", t.longest, t.overlap)
}

func (t *pairTrial) check() {
	if v := t.verdictOf(t.pair[:]...); !v.Complete() || len(t.missingRecords()) > 0 {
		t.Fatal("together:", v)
	}
	t.checkMemberVerdict(t.pair[0])
	t.checkMemberVerdict(t.pair[1])
}

func (t *pairTrial) injectFault(m *member) {
	switch kill := t.rand.IntN(5) < 2; {
	case m.Collector != nil && kill:
		t.outage = time.Now()
		m.kill()
	case m.isRunning():
		t.outage = time.Now()
		m.freeze()
	default:
		t.restore(m)
	}
}

func (t *pairTrial) restore(m *member) {
	if !slices.ContainsFunc(t.pair[:], (*member).isRunning) {
		t.outage = time.Now()
	}
	if m.Collector == nil {
		m.start()
	} else {
		t.thawed = time.Now()
		m.thaw()
	}
}

// advance lets the workers log for a while. It checks the limits on how long no collector writes, and on how long both do.
func (t *pairTrial) advance(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		t.ticks = append(t.ticks, time.Now())
		t.clock.log(1)
		t.liveWorkers()[1].log(t.rand.IntN(3))
		time.Sleep(300*time.Millisecond + t.randomDuration(200*time.Millisecond))
		writers := 0
		for i, m := range t.pair {
			var s collector.Stats
			if m.Collector != nil {
				s = m.Stats()
			}
			if s.Batches > t.batches[i] {
				writers++
			}
			t.batches[i] = s.Batches
			if j := slices.IndexFunc(s.Runs, func(r collector.RunStats) bool { return r.Run == t.clock.run() }); j >= 0 {
				t.written = max(t.written, s.Runs[j].Logged)
			}
		}
		if writers == 2 {
			t.overlap = max(t.overlap, time.Since(t.thawed))
		}
		if t.written < uint64(len(t.ticks)) && slices.ContainsFunc(t.pair[:], (*member).isRunning) {
			t.longest = max(t.longest, min(time.Since(t.ticks[t.written]), time.Since(t.outage)))
		}
		if t.longest > resumesWithin || t.overlap > yieldsWithin {
			t.Fatalf("writing has paused for %s; both write %s after a thaw", t.longest, t.overlap)
		}
	}
}

// takeTurn waits until a member is active, and has it write some records and mark its position in the stream.
func takeTurn(m *member, k *worker, records int) {
	m.awaitRole(collector.RoleActive)
	m.awaitWritten(k.log(records))
	m.awaitWritten(k.log(1)) // the next turn begins with the last message
	time.Sleep(3 * time.Second)
}

// One of three directories is lost. The overlap between the other two must not hide its missing records.
func TestFailoverOverlapHidesNoGap(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		k := w.newWorker()
		takeTurn(a, k, 10)
		a.kill()
		takeTurn(b, k, 3)
		b.kill()
		a.start()
		takeTurn(a, k, 10)
		c := w.newMember("c")
		a.awaitWritten(k.log(50))
		a.kill() // before its mark covers them
		takeTurn(c, k, 1)
		a.start()
		if both := a.Stats().Written + c.Stats().Written; both <= uint64(k.logged) {
			w.Fatalf("the logs have %d of %d records, so they do not overlap enough", both, k.logged)
		}
		if v := w.verdictOf(a, c); v.Count(verdict.Unseen) != 3 {
			w.Fatal("without the directory that has three records:", v)
		}
		if v := w.agreedVerdict(w.dirs...); !v.Complete() {
			w.Fatal("with it:", v)
		}
	})
}

// Messages that neither log has are a gap, although the partner has purged others.
func TestFailoverDetectsPurge(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		k := w.newWorker()
		takeTurn(a, k, 10)
		b.kill()
		a.kill()
		w.flush(k.log(5))
		nc, err := nats.Connect("", nats.InProcessServer(w.newLink()))
		testutil.Must(w, err)
		defer nc.Close()
		js, err := jetstream.New(nc)
		testutil.Must(w, err)
		stream, err := js.Stream(w.Context(), pairStream)
		testutil.Must(w, err)
		testutil.Must(w, stream.Purge(w.Context()))
		b.start()
		takeTurn(b, k, 10)
		a.start()
		if v := w.verdictOf(a, b); v.Count(verdict.StreamGap) != 1 || v.Count(verdict.Unseen) != 5 {
			w.Fatal(v)
		}
	})
}

// A worker dies while the second collector is active. That the first last saw it alive must not affect the verdict.
func TestFailoverDetectsDeadWorker(t *testing.T) {
	for _, thaws := range []bool{true, false} {
		simulatePair(t, nil, func(w *world, a, b *member) {
			k := w.newWorker()
			takeTurn(a, k, 10)
			a.freeze()
			takeTurn(b, k, 10)
			time.Sleep(time.Second)
			if thaws {
				a.thaw()
			}
			w.kill(k)
			time.Sleep(30 * time.Second)
			if v := w.verdictOf(a, b); v.Count(verdict.Vanished) != 1 || len(v.Findings) != 1 {
				w.Fatal(v)
			}
		})
	}
}

// The stream keeps nothing for a standby, or for a partner that is gone.
func TestFailoverPartnerDoesNotBlockPurge(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		k := w.newWorker()
		takeTurn(a, k, 10)
		a.kill()
		takeTurn(b, k, 10)
		a.start()
		takeTurn(b, k, 10)
		time.Sleep(10 * time.Second) // a new stream waits for readers
		if s := b.Stats().Stream; s.Messages != 1 || !a.hasRole(collector.RoleStandby) {
			w.Fatalf("%+v", s)
		}
	})
}

func TestFailoverRoleIsInStatusAndMetrics(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		for i, role := range []string{"active", "standby"} {
			m := []*member{a, b}[i]
			var table strings.Builder
			testutil.Must(w, status.NewReport(m.Stats()).WriteTable(&table))
			metrics := httptest.NewRecorder()
			status.Mux(status.NewReportFunc(m.Collector)).ServeHTTP(metrics, httptest.NewRequest("GET", "/metrics", nil))
			if !m.hasRole(role) || !strings.Contains(table.String(), "failover: "+role) || !strings.Contains(metrics.Body.String(), fmt.Sprintf("\nlogbraid_standby %d\n", i)) {
				w.Fatal("want a healthy", role, "collector:", table.String(), metrics.Body)
			}
		}
	})
}

// A standby whose settings would not let it take over reports that.
func TestFailoverStandbyReportsMismatchedSettings(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		b.stop()
		w.settings = func(cfg *collector.Config) { cfg.Stream.Name = "LOGS@other" }
		c := w.newMember("c")
		if err := status.NewReport(c.Stats()).Health(); err == nil || !strings.Contains(err.Error(), "the same LOGBRAID_STREAM") {
			w.Fatal("health:", err)
		}
		_, err := collector.Start(context.Background(), collector.Config{
			Dir: b.dir, Delivery: "stream", Partitions: "0-1/2", Stream: collector.StreamConfig{Name: pairStream}, NATS: w.newLink().config(),
		})
		if err == nil || !strings.Contains(err.Error(), a.dir) {
			w.Fatal("a start without failover:", err)
		}
	})
}

// Either directory can retire the pair, also after the other has written and purged the latest records.
func TestFailoverPairCanBeRetiredFromEitherSide(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		k := w.newWorker()
		takeTurn(a, k, 10)
		a.kill()
		takeTurn(b, k, 10)
		b.stop()
		w.flush(k.log(5))
		w.settings = func(cfg *collector.Config) { cfg.Partitions = "none/2" }
		a.start()
		a.stop()
		w.settings = func(cfg *collector.Config) { cfg.Failover, cfg.Stream.Name = false, "LOGS@next" }
		c := w.newMember("c")
		c.awaitWritten(k.log(5))
		w.close(k)
		c.awaitWritten()
		c.stop()
		if v := w.verdictOf(a, b, c); !v.Complete() {
			w.Fatal(v)
		}
		w.checkRead()
	})
}

package consumer

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A tracker's output is exact, whatever the link drops, repeats or delays, and whatever the publisher sheds: records in
// order, each once, and a count of all others.
func TestTrackerModel(t *testing.T) {
	for seed := range uint64(1000) {
		rnd := rand.New(rand.NewPCG(seed, 7))
		s := &sender{t: t, id: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}, at: time.Unix(1e9, 0)}
		var got []uint64
		var missed, dropped, next uint64
		tr := newTracker("logs", record.Filter{}, false, func(p item) {
			if g := p.gap; g != nil {
				if g.First != next || g.Last < g.First || g.Missed+g.Dropped != g.Last-g.First+1 {
					t.Fatalf("seed %d: %v, want from %d", seed, g, next)
				}
				next = g.Last + 1
				missed += g.Missed
				dropped += g.Dropped
				return
			}
			c := Consumer{current: p}
			for len(c.current.lines) > 0 {
				line, g := c.nextLine()
				if g != nil {
					dropped += g.Dropped
					next = g.Last + 1
					continue
				}
				tail, _ := jsonline.ScanTrailer(line)
				if tail.Seq != next {
					t.Fatalf("seed %d: seq %d, want %d", seed, tail.Seq, next)
				}
				got = append(got, tail.Seq)
				next++
			}
		})
		next = 1
		// The publisher sheds some seqs and batches the rest. Each batch is delivered, lost or repeated, perhaps with other
		// boundaries.
		var kept []uint64
		shed := uint64(0)
		drops := map[uint64]uint64{0: 0} // seqs dropped up to a seq
		const last = 60
		for n := uint64(1); n <= last; n++ {
			if n > 1 && rnd.IntN(5) == 0 {
				shed++
			} else {
				kept = append(kept, n)
			}
			drops[n] = shed
		}
		send := func(seqs []uint64) {
			s.dropped, s.compressed = drops[seqs[len(seqs)-1]], rnd.IntN(2) == 0
			m := s.message(seqs...)
			tr.process(messageOf(m.Subject, m.Header, m.Data, s.at))
		}
		for i := 0; i < len(kept); {
			j := min(len(kept), i+1+rnd.IntN(6))
			if i == 0 || rnd.IntN(4) > 0 {
				send(kept[i:j])
				for rnd.IntN(3) == 0 {
					k := rnd.IntN(i + 1)
					send(kept[k : k+1+rnd.IntN(j-k)])
				}
			}
			i = j
		}
		s.dropped = shed
		m := (&sender{id: s.id, dropped: shed}).endMessage(last)
		tr.process(messageOf(m.Subject, m.Header, m.Data, s.at))
		if next != last+1 || uint64(len(got))+missed+dropped != last || dropped != shed || missed != uint64(len(kept)-len(got)) {
			t.Fatalf("seed %d: got %d received, %d missed, %d dropped (want %d), up to %d; want %v missed, "+
				"and %v as the sum and the last seq",
				seed, len(got), missed, dropped, shed, next-1, len(kept)-len(got), last)
		}
	}
}

// Short-lived runs do not exhaust the memory.
func TestTrackerBoundsRunCount(t *testing.T) {
	n := 0
	tr := newTracker("logs", record.Filter{}, false, func(item) { n++ })
	tr.maxRuns = 10
	for range 100 {
		s := &sender{t: t, id: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}}
		m := s.message(1)
		tr.process(messageOf(m.Subject, m.Header, m.Data, s.at))
	}
	if n != 100 || len(tr.runs) != 10 || tr.lru.Len() != 10 {
		t.Errorf("got %d parts, %d runs and %v LRU entries, want 100, 10 and 10", n, len(tr.runs), tr.lru.Len())
	}
}

func BenchmarkRecords(b *testing.B) {
	s := &sender{t: b, id: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}, at: time.Now()}
	const n = 1000
	m := s.message(span(1, n)...)
	b.SetBytes(int64(len(m.Data)))
	b.ReportAllocs()
	for b.Loop() {
		q := newQueue(1 << 30)
		tr := newTracker("logs", record.Filter{}, false, q.push)
		tr.process(messageOf(m.Subject, m.Header, m.Data, s.at))
		q.closeWithError(errClosed)
		c := &Consumer{source: queueSource{q}, matcher: newMatcher(Config{}), parser: newParser()}
		seen := 0
		for _, err := range c.Records(context.Background()) {
			if err == nil {
				seen++
			}
		}
		if seen != n {
			b.Fatalf("got %d records, want %v", seen, n)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/n, "ns/record")
}

type queueSource struct{ *queue }

func (queueSource) close() {}

func TestTrackerSplitsForeignBatchesAndRejectsServerReplies(t *testing.T) {
	var got []string
	tracker := newTracker("logs", record.Filter{}, false, func(p item) {
		var r struct{ Msg, Worker string }
		if p.gap != nil {
			r.Msg = "rejected"
		} else if err := json.Unmarshal(p.lines, &r); err != nil || r.Worker != "n1" {
			t.Errorf("got %s (error %v), want a JSON record of worker n1", p.lines, err)
		}
		got = append(got, r.Msg)
	})
	for _, payload := range []string{"{\"msg\":\"a\"}\n{\"msg\":\"b\"}\n", `[{"msg":"c"},{"msg":"d"}]`, `{"stream":"LOGS","seq":1}`} {
		tracker.process(messageOf("logs.web.n1", nil, []byte(payload), time.Now()))
	}
	if want := []string{"a", "b", "c", "d", "rejected"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A batch that another member has left unfinished is redelivered after later messages of its run.
func TestGroupMemberYieldsBatchAfterEndOfItsRun(t *testing.T) {
	var got []int
	tracker := newTracker("logs", record.Filter{}, true, func(p item) { got = append(got, p.count) })
	s := &sender{t: t, id: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}}
	for _, m := range []*nats.Msg{s.endMessage(3), s.message(2, 3), s.message(2, 3), s.message(1, 2, 3)} {
		tracker.process(messageOf(m.Subject, m.Header, m.Data, s.at))
	}
	if want := []int{2, 3}; !slices.Equal(got, want) {
		t.Errorf("got batches of %v records, want %v", got, want)
	}
}

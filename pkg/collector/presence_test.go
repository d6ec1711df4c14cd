package collector

import (
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
)

// startHeartbeats sends a publisher's first record with the promise of heartbeats.
func (r *rig) startHeartbeats(p *publisher) {
	b, payload := p.batch(1, 1)
	b.Alive = true
	r.queue.Push(incomingMessage(p.subject, header(b), payload))
	r.commitNext()
}

func (r *rig) heartbeat(p *publisher, last uint64) {
	r.queue.Push(source.Message{Subject: p.subject, IsBatch: true, Header: header(wire.Heartbeat(wire.Batch{Run: p.id.Run, Last: last}))})
}

// advanceTime advances virtual time by seconds, and calls each once per second.
func (r *rig) advanceTime(seconds int, each func()) {
	for range seconds {
		r.presence.serverReachable.Store(true)
		each()
		r.checkPresence(r.presence.checkedAt.Add(time.Second))
	}
}

func TestSilentWorkerIsReportedVanished(t *testing.T) {
	r := jsonRig(t)
	idle := publisherWithRecords("idle", 1)
	killed := publisherWithRecords("killed", 5)
	old := publisherWithRecords("old", 1)
	r.enqueue(old, 1, 1) // sends no heartbeats
	r.startHeartbeats(idle)
	r.startHeartbeats(killed)
	r.advanceTime(15, func() { r.heartbeat(idle, 1); r.commitNext() })
	if s := r.expect(nil); s.Active != 3 || s.Commits != 2 || s.Batches != 3 {
		t.Errorf("got %d active and %+v, want 3 active, 3 batches and 2 commits (none for heartbeats)",
			s.Active, s.Counts)
	}
	r.advanceTime(3, r.commitNext)
	if s := r.expect(counts{verdict.Vanished: 1, verdict.Unfinished: 1}); s.Active != 1 || !strings.Contains(s.SinceStart.String(), "etl/killed") {
		t.Errorf("got %d active, %v; want 1 active and a verdict that names etl/killed", s.Active, s.SinceStart)
	}
	r.enqueueEnd(old)
	r.commitNext()

	r = r.restart() // and the other one dies meanwhile
	r.expect(counts{verdict.Vanished: 1, verdict.Unfinished: 1})
	r.advanceTime(18, r.commitNext)
	r.expect(counts{verdict.Vanished: 2})
	r.enqueue(killed, 1, 5)
	r.enqueueEnd(killed)
	r.enqueueEnd(idle)
	r.advanceTime(60, r.commitNext)
	r.expect(nil)
	r.expectRecords(wire.MsgVanished, 2)
	r.expectRecords(wire.MsgReappeared, 2)
}

func TestVanishedWorkerHasItsHostAfterRestart(t *testing.T) {
	r := jsonRig(t)
	p := publisherWithRecords("w1", 1)
	b, payload := p.batch(1, 1)
	b.Alive = true
	b.Host = "n2.example org"
	r.queue.Push(incomingMessage(p.subject, header(b), payload))
	r.commitNext()
	r = r.restart()
	r.advanceTime(20, r.commitNext)
	if log := r.read("app.jsonl"); !strings.Contains(log, `"logbraid_host":"n2.example org"`) {
		t.Errorf("got %s, want a warning with the host", log)
	}
}

func TestHeartbeatRevealsLostTrailingRecords(t *testing.T) {
	r := jsonRig(t)
	p := publisherWithRecords("w1", 5)
	r.startHeartbeats(p)
	r.heartbeat(p, 5)
	r.heartbeat(p, 5)
	if s := r.expect(counts{verdict.Lost: 4}); s.Runs[0].Ended {
		t.Error("a heartbeat ended the run")
	}
}

type streamSource struct {
	source.Source
	stats source.StreamStats
}

func (s streamSource) Stats() *source.StreamStats { return &s.stats }

func TestOutageDoesNotMarkWorkerVanished(t *testing.T) {
	for name, disrupt := range map[string]func(*rig){
		"server hangs":      func(r *rig) { r.presence.serverReachable.Store(false) },
		"connection flaps":  func(r *rig) { r.presence.connectionLost.Store(true) },
		"roll call refused": func(r *rig) { r.presence.heartbeatRequestsDenied.Store(true) },
		"stream full":       func(r *rig) { r.source = streamSource{r.out, source.StreamStats{MaxBytes: 1 << 30}} },
		"stream unreadable": func(r *rig) { r.source = streamSource{r.out, source.StreamStats{Trouble: "no leader"}} },
		"stream backlog": func(r *rig) {
			r.source = streamSource{r.out, source.StreamStats{Committed: r.presence.committedCount, Last: 1000, Pending: 900}}
			r.enqueueForeign("logs.a.b", "x")
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := jsonRig(t)
			p := publisherWithRecords("w1", 1)
			r.startHeartbeats(p)
			r.advanceTime(60, func() { disrupt(r); r.commitNext() })
			r.expectRecords(wire.MsgVanished, 0)
			r.source = r.out
			r.presence.heartbeatRequestsDenied.Store(false)
			r.advanceTime(18, r.commitNext)
			r.expect(counts{verdict.Vanished: 1})
		})
	}
}

func TestVanishedWorkerIsDetectedUnderLoad(t *testing.T) {
	r := jsonRig(t)
	r.startHeartbeats(publisherWithRecords("w1", 1))
	r.advanceTime(18, func() { r.commitNext(); r.enqueueForeign("logs.a.b", "x") })
	r.expect(counts{verdict.Vanished: 1})
}

func TestHandedOverRunIsNotReportedVanished(t *testing.T) {
	r := jsonRig(t)
	r.startHeartbeats(publisherWithRecords("w1", 1))
	r.close()
	r = newRigWith(t, Config{Dir: r.logDir, Handlers: []string{"json://DIR/app.jsonl"}, Apps: []string{"web"}})
	r.advanceTime(60, r.commitNext)
	r.expect(nil)
}

func TestHandedOverRunWithBacklogIsNotReportedVanished(t *testing.T) {
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl"}, Apps: []string{"web"}})
	r.startHeartbeats(publisherWithRecords("w1", 1))
	r.advanceTime(60, r.commitNext)
	r.expect(counts{verdict.Unfinished: 1})
	r.expectRecords(wire.MsgVanished, 0)
}

// verify has only the journal to distinguish a live run from one that has stopped without a warning.
func TestVerifyReportsSilentRunAsUnfinished(t *testing.T) {
	r := jsonRig(t)
	old := publisherWithRecords("old", 2)
	refused := publisherWithRecords("refused", 1)
	agree := func(unfinished uint64) {
		t.Helper()
		r.commitNext()
		want := r.stats().Verdict
		if got := r.verifyLog(); want.Count(verdict.Unfinished) != unfinished || got.Count(verdict.Unfinished) != unfinished {
			t.Fatalf("verify: got %v; collector: %v; want %v unfinished in both", got, want, unfinished)
		}
	}
	r.presence.heartbeatRequestsDenied.Store(true)
	r.enqueue(old, 1, 1)
	r.startHeartbeats(refused)
	agree(0)
	r.advanceTime(18, r.commitNext)
	agree(2)
	commits := r.stats().Commits
	if r.advanceTime(60, r.commitNext); r.stats().Commits != commits {
		t.Error("silence is committed again and again")
	}
	r.enqueue(old, 2, 2)
	agree(1)
	r.heartbeat(refused, 1)
	agree(0)
	r.expectRecords(wire.MsgVanished, 0)
	r.expectRecords(wire.MsgReappeared, 0)
}

// After a rebuild the stream is read from its start, also for runs that ended long ago.
func TestReplayedBatchDoesNotMarkRunActive(t *testing.T) {
	r := jsonRig(t)
	p := publisherWithRecords("w1", 6)
	stored := func(seq, first, last uint64) {
		b, payload := p.batch(first, last)
		m := source.Message{Subject: p.subject, Header: header(b), IsBatch: true, Data: payload}
		m.Position.Seq = seq
		r.queue.Push(m)
		r.commitNext()
	}
	r.enqueue(p, 1, 5)
	r.commitNext()
	r = r.restart()
	if stored(1, 1, 5); r.stats().Active != 0 || r.stats().Duplicates != 5 {
		t.Errorf("after a batch that the log has: got %d active, %d duplicates; want 0 and 5",
			r.stats().Active, r.stats().Duplicates)
	}
	if stored(2, 6, 6); r.stats().Active != 1 {
		t.Errorf("after a new batch: got %d active, want 1", r.stats().Active)
	}
}

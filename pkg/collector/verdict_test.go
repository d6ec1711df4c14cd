package collector

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func jsonRig(t *testing.T) *rig { return newRig(t, t.TempDir(), "json://DIR/app.jsonl") }

func (r *rig) restart() *rig {
	r.close()
	return newRig(r.t, r.logDir, "json://DIR/app.jsonl")
}

func publisherWithRecords(worker string, n int) *publisher {
	p := newPublisher("etl", worker)
	p.log(n, record.Info, "l", "m")
	return p
}

func (r *rig) enqueueEnd(p *publisher) {
	last := uint64(len(p.lines))
	r.queue.Push(incomingMessage(p.subject, header(wire.Batch{Run: p.id.Run, First: last + 1, Last: last, End: true}), nil))
}

type counts = map[verdict.Cause]uint64

// expect commits the queued messages and checks the findings. It also checks that no more records were written than logged.
func (r *rig) expect(want counts) Stats {
	r.t.Helper()
	r.commitNext()
	s, got := r.stats(), counts{}
	for _, f := range s.Verdict.Findings {
		got[f.Cause] = f.Count
	}
	if !maps.Equal(got, want) || s.Written > s.Logged {
		r.t.Fatalf("%v, %+v; want %v", s.Verdict, s.Totals, want)
	}
	return s
}

// verifyLog returns the verdict of "logbraid verify".
func (r *rig) verifyLog() Verdict {
	r.t.Helper()
	report, err := verify.Check(r.t.Context(), []string{r.logDir}, verify.Options{})
	testutil.Must(r.t, err)
	return report.Verdict
}

func (r *rig) expectRecords(msg string, want int) {
	r.t.Helper()
	if got := strings.Count(r.read("app.jsonl"), `"msg":"`+msg+`"`); got != want {
		r.t.Errorf("%d records %q, want %d", got, msg, want)
	}
}

func TestVerdictSurvivesARestart(t *testing.T) {
	r, p := jsonRig(t), publisherWithRecords("w1", 10)
	p.lines = append(p.lines, makeLine(p.id, 11, record.Fatal, wire.OwnLogger, wire.MsgOutputMissing))
	r.enqueue(p, 5, 6)
	r.enqueue(p, 9, 11)
	r.enqueueEnd(p)
	r.commitNext()
	r.onStreamGap(3, "purged")
	r.onDirEvent(logdir.Event{Kind: logdir.Deleted, RecordsMissing: true})
	r.onDirEvent(logdir.Event{Kind: logdir.Renamed})
	want := counts{verdict.Unseen: 4, verdict.Lost: 2, verdict.StreamGap: 1, verdict.Damaged: 1, verdict.RelayKilled: 1}
	if s := r.expect(want); s.Written != 5 || s.SinceStart.String() != s.Verdict.String() {
		t.Errorf("got %+v, since the start: %v; want 5 written and %v", s.Totals, s.SinceStart, s.Verdict)
	}
	if s := r.restart().expect(want); s.Written != 5 || !s.SinceStart.Complete() {
		t.Errorf("got %+v, since the start: %v; want 5 written and a complete verdict", s.Totals, s.SinceStart)
	}
}

func TestLostJournalMakesVerdictUnproven(t *testing.T) {
	r, p := jsonRig(t), publisherWithRecords("w1", 5)
	r.enqueue(p, 1, 2)
	r.enqueueEnd(p)
	r.expect(counts{verdict.Lost: 3})
	r.close()
	testutil.Must(t, os.RemoveAll(filepath.Join(r.logDir, layout.StateDir)))
	r.restart().restart().expect(counts{verdict.Unproven: 1})
}

func TestHandoverDoesNotCountAsLoss(t *testing.T) {
	r, p := jsonRig(t).restart(), publisherWithRecords("w1", 10)
	for _, last := range []uint64{6, 10} {
		b, payload := p.batch(5, last)
		m := incomingMessage(p.subject, header(b), payload)
		m.HandoverProgress.LastSeq = 6
		r.queue.Push(m)
	}
	r.enqueueEnd(p)
	r.expect(nil)
	if s := r.restart().expect(nil); s.Written != 4 || s.Unseen != 6 || linesOfRun(r.read("app.jsonl"), p.id.Run) != p.text(7, 8, 9, 10) {
		t.Errorf("got %+v, want 4 written, 6 unseen, and records 7 to 10 in:\n%s", s.Totals, r.read("app.jsonl"))
	}
}

func TestRejectedRecordsCountOnceUntilTheyArrive(t *testing.T) {
	r, p := jsonRig(t), publisherWithRecords("w1", 10)
	for _, last := range []uint64{1, 10, 10} {
		b, payload := p.batch(1, last)
		r.queue.Push(incomingMessage("logs.etl.mapped", header(b), payload))
		if s := r.expect(counts{verdict.Rejected: last}); !strings.Contains(s.Rejecting, "logs.etl.mapped") || !r.acks()[0].RejectsRun() {
			t.Errorf("rejecting %q, want logs.etl.mapped and an answer that rejects the run", s.Rejecting)
		}
		r.periodicCheck()
	}
	r.enqueue(p, 1, 10)
	if s := r.expect(nil); s.Rejecting != "" {
		t.Errorf("still rejecting %s, want no rejection", s.Rejecting)
	}
	r.expectRecords(wire.MsgRejected, 1)
}

func TestForeignRequestIsAnsweredAfterTheCommit(t *testing.T) {
	r := jsonRig(t)
	r.group.messages = []source.Message{{Subject: "logs.web.n1", Reply: "reply", Data: bytes.Repeat([]byte("{\"msg\":\"hit\"}\n"), 4000)}}
	if err := r.fillGroup(r.group); err != nil || len(r.out.take()) != 0 {
		t.Fatalf("fillGroup returned %v, want no error and no answer before the commit", err)
	}
	r.dir.DiscardPending()
	r.onFailure(errors.New("disk full"))
	r.retryCommit()
	if got := fmt.Sprintf("%s", r.out.take()); got != `[{"committed":4000}]` || r.stats().Foreign != 4000 {
		t.Errorf("got answers %s, %d counted; want one answer for 4000 committed, and 4000 counted",
			got, r.stats().Foreign)
	}
	r.expectRecords("hit", 4000)
}

// Diagnostics is not set, and the handler panics only when the collector is closing.
func TestHandlerPanicIsLogged(t *testing.T) {
	dir, started := t.TempDir(), make(chan *Collector, 1)
	closing := sync.OnceFunc(func() { <-(<-started).writer.stopping })
	c := startServer(t).start(t, Config{Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, Extra: []UserHandler{
		{Name: "db", Handle: func(Lines) error { closing(); panic("no table") }},
	}})
	started <- c
	closeNow(t, c)
	r := &rig{t: t, logDir: dir}
	r.expectRecords("log handler panicked", 1)
	if log := r.read("app.jsonl"); !strings.Contains(log, "panic: no table") || !strings.Contains(log, "verdict_test.go") {
		t.Errorf("want \"panic: no table\" and a stack through verdict_test.go, got:\n%s", log)
	}
}

// The stream has acknowledged the rejected batch, so the worker continues and sends heartbeats under the wrong subject.
func TestHeartbeatDoesNotClearStreamRejection(t *testing.T) {
	r, p := jsonRig(t), publisherWithRecords("w1", 1001)
	store := func(seq uint64, subject string, b wire.Batch, payload []byte) {
		r.queue.Push(source.Message{Subject: subject, IsBatch: true, Header: header(b), Data: payload, Position: source.Position{Stream: "LOGS", Seq: seq}})
	}
	b, payload := p.batch(1, 1000)
	store(1, "logs.etl.mapped", b, payload)
	store(2, "logs.etl.mapped", wire.Heartbeat(b), nil)
	r.expect(counts{verdict.Rejected: 1000})
	if !strings.Contains(r.read(rejectedFileName), "m 1000") {
		t.Error("the only copy is cut")
	}
	b, payload = p.batch(1001, 1001)
	store(3, p.subject, b, payload)
	r.expect(counts{verdict.Lost: 1000})
}

// The collector and verify agree that rotated files are damaged, and that restoring them ends the finding.
func TestRestoringFilesClearsDamageFinding(t *testing.T) {
	const handler = "json://DIR/app.jsonl?rotate=1KiB"
	r, p := newRig(t, t.TempDir(), handler), publisherWithRecords("w1", 30)
	r.enqueue(p, 1, 30)
	r.enqueueEnd(p)
	r.commitNext()
	file := filepath.Join(r.logDir, layout.RotatedName("app.jsonl", 2))
	text, err := os.ReadFile(file)
	after := func(change error, damaged uint64) {
		t.Helper()
		testutil.Must(t, errors.Join(err, change, r.dir.MaintainAll()))
		r.periodicCheck()
		r.commitNext()
		if s, v := r.stats(), r.verifyLog(); s.Verdict.Count(verdict.Damaged) != damaged || s.Verdict.Complete() != v.Complete() {
			t.Fatalf("collector: got %v; verify: %v; want %v damaged in the collector's verdict, "+
				"and both to agree on completeness",
				s.Verdict, v, damaged)
		}
	}
	after(os.Remove(file), 1)
	r.close()
	r = newRig(t, r.logDir, handler)
	after(nil, 1)
	after(os.WriteFile(file, text, 0o600), 0)
	after(nil, 0)
	r.expectRecords("missing log files were restored or have expired", 1)
	if after(os.Remove(file), 1); r.stats().SinceStart.Complete() {
		t.Error("the damage from before the start hides the new one")
	}
}

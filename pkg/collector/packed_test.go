package collector

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const otherJobs = 500

// agedRig closes the runs of old, then many others an hour later, and starts again a day after that.
func agedRig(t *testing.T, cfg Config, old ...*publisher) *rig {
	now := time.Now().Add(-25 * time.Hour)
	cfg.Handlers, cfg.Clock = []string{"json://DIR/app.jsonl"}, func() time.Time { return now }
	r := newRigWith(t, cfg)
	sendAndClose := func(p *publisher) {
		r.enqueue(p, 1, uint64(len(p.lines)))
		r.enqueueEnd(p)
	}
	for _, p := range old {
		sendAndClose(p)
	}
	r.commitNext()
	now = now.Add(time.Hour)
	for range otherJobs {
		sendAndClose(publisherWithRecords("cron", 1))
	}
	r.commitNext()
	r.close()
	cfg.Clock = nil
	return newRigWith(t, cfg)
}

func hasRun(s Stats, p *publisher) bool {
	return slices.ContainsFunc(s.Runs, func(r RunStats) bool { return r.Run == p.id.Run })
}

// After a power cut, or a drain that was killed at its end, the buffer file of a closed run has all its records.
func TestResentRecordsOfPackedRunAreDeduplicated(t *testing.T) {
	p := publisherWithRecords("w1", 3)
	r := agedRig(t, Config{Dir: t.TempDir()}, p)
	for range 2 {
		if s := r.expect(nil); !r.table.find(p.id.Run).packed || len(s.Runs) != otherJobs+1 || s.Written != otherJobs+3 || s.Before != s.Totals {
			t.Fatalf("got %+v, before %+v, in %d runs; want equal totals with %v written, "+
				"in %v runs, and %v packed",
				s.Totals, s.Before, len(s.Runs), otherJobs+3, otherJobs+1, p.id.Run)
		}
		r.enqueue(p, 1, 3)
		r.enqueueEnd(p)
		s := r.expect(nil)
		for _, a := range r.acks() {
			if a.Kind != wire.AckCommitted || a.Seq != 3 {
				t.Errorf("got answer %+v, want seq 3 committed", a)
			}
		}
		if got := linesOfRun(r.read("app.jsonl"), p.id.Run); got != p.text(1, 2, 3) || s.Duplicates != 3 || r.table.deliveredProgressLocked(p.id.Run).LastSeq != 3 {
			t.Errorf("got %d duplicates, want 3, with records 1 to 3 delivered and in the log:\n%s", s.Duplicates, got)
		}
		r = r.restart()
	}

	// The drain's record of a power cut is no finding: the run did close.
	cut := newPublisher("etl", "w1")
	line := makeLine(cut.id, 1, record.Error, wire.OwnLogger, wire.MsgPowerLoss)
	cut.lines = append(cut.lines, bytes.Replace(line, []byte(`,"app":`), []byte(`,"of_run":"`+p.id.Run+`","app":`), 1))
	r.enqueue(cut, 1, 1)
	r.enqueueEnd(cut)
	r.expect(nil)
	r.expectRecords(wire.MsgPowerLoss, 1)
	r.close()
	if v := r.verifyLog(); !v.Complete() {
		t.Errorf("got %v, want a complete log", v)
	}
}

// A worker whose buffer another machine has drained may still be alive.
func TestPackedRunCanResume(t *testing.T) {
	p, fs := publisherWithRecords("w1", 3), &faultFS{FS: filesystem.OS{}, skipSync: true}
	r := agedRig(t, Config{Dir: t.TempDir(), fs: fs}, p)
	p.log(2, record.Info, "l", "m")
	fs.failWith(syscall.ENOSPC)
	r.enqueue(p, 2, 5)
	if s := r.expect(nil); s.Written != otherJobs+3 {
		t.Errorf("after a failed commit: got %+v, want %v written", s.Totals, otherJobs+3)
	}
	fs.repair()
	r.retryCommit()
	r.enqueue(p, 2, 5)
	r.enqueueEnd(p)
	for range 2 {
		if s := r.expect(nil); !hasRun(s, p) || s.Written != otherJobs+5 || strings.Contains(string(r.table.packed), p.id.Run) {
			t.Errorf("got %+v; listed: %v; want %v written, and the run listed and no longer packed",
				s.Totals, hasRun(s, p), otherJobs+5)
		}
		r = r.restart()
	}
	r.close()
	if got := linesOfRun(r.read("app.jsonl"), p.id.Run); got != p.text(1, 2, 3, 4, 5) || !r.verifyLog().Complete() {
		t.Errorf("got verdict %v and records:\n%s\nwant a complete log with records 1 to 5", r.verifyLog(), got)
	}
}

func TestPackedRunsSurviveJournalRebuild(t *testing.T) {
	p := publisherWithRecords("w1", 3)
	r := agedRig(t, Config{Dir: t.TempDir()}, p)
	r.enqueueForeign("logs.etl.text", "a line")
	r.commitNext()
	r.close()
	journal := layout.StatePath(r.logDir, layout.JournalFile)
	text, err := os.ReadFile(journal)
	if err == nil {
		err = os.WriteFile(journal, append(text, "damage\n"...), 0o600)
	}
	testutil.Must(t, err)
	r = r.restart()
	r.enqueue(p, 1, 3)
	if s := r.expect(counts{verdict.Unproven: 1}); s.Written != otherJobs+3 || s.Duplicates != 3 {
		t.Errorf("got %+v, %d duplicates; want %v written and 3 duplicates", s.Totals, s.Duplicates, otherJobs+3)
	}
}

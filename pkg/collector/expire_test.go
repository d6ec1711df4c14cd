package collector

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each day has its own file and the same findings, and three files are retained.
func TestDailyFindingsEndWithTheirRecords(t *testing.T) {
	for _, maxRuns := range []int{1, 1000} { // forgetting a run must not change its date
		r, lossy := newTableRig(t, maxRuns), publisherWithRecords("lossy", 100)
		r.config.Handlers = []string{"json://DIR/app.jsonl?every=24h&keep=2"}
		for today := uint64(1); today <= 8; today++ {
			r.wait(day)
			r.reopen()
			r.enqueueKilledRelay(newPublisher("etl", fmt.Sprint("killed", today)))
			r.enqueue(lossy, 2*today, 2*today)
			short := publisherWithRecords("short", 11)
			r.enqueue(short, 11, 11)
			r.enqueueEnd(short)
			b, payload := publisherWithRecords("rejected", 1).batch(1, 1)
			r.queue.Push(incomingMessage("logs.etl.mapped", header(b), payload))
			r.commitNext()
			testutil.Must(t, r.dir.MaintainAll())
			r.periodicCheck()
			n := min(today, 3)
			s := r.expect(counts{verdict.RelayKilled: n, verdict.Lost: 11 * n, verdict.Rejected: n})
			if v := r.verifyLog(); v.Count(verdict.RelayKilled) != n || v.Count(verdict.Lost) != 11*n {
				t.Errorf("day %d: verify says %v, want %v", today, v, s.Verdict)
			}
		}
	}
}

// A run's count of missing records can fall. The higher count from before must not settle a later loss when it expires.
func TestCorrectedCountDoesNotSettleALaterLoss(t *testing.T) {
	for cause, setCount := range map[verdict.Cause]func(*progress, uint64){
		verdict.Lost:    func(p *progress, n uint64) { p.Lost = n },
		verdict.Dropped: func(p *progress, n uint64) { p.Dropped = n },
		verdict.Unseen:  func(p *progress, n uint64) { p.Unseen = n },
	} {
		for _, c := range []struct {
			counts      []uint64 // at the times 1, 2, ...
			wantSettled uint64   // once the records of time 1 are deleted
		}{
			{[]uint64{10, 12, 12, 17}, 10},
			{[]uint64{10, 12, 0, 5}, 0},
		} {
			run := &runState{pending: progress{lastSeq: 100}}
			var pass expiryPass
			for _, n := range c.counts {
				before := run.pending
				setCount(&run.pending, n)
				run.pending.verdictState = run.pending.updatedVerdictState(before)
				pass.now++
				run.pending.verdictState = pass.applyToRun(run)
			}
			pass.retentionCutoff = 1
			settled := Verdict{Findings: pass.applyToRun(run).settledFindings()}
			if got := settled.Count(cause); got != c.wantSettled {
				t.Errorf("%s %v: got %d settled, want %d", cause, c.counts, got, c.wantSettled)
			}
		}
	}
}

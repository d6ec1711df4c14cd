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

package reader

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func atMinute(n int) time.Time { return time.Date(2020, 1, 1, 0, n, 0, 0, time.UTC) }

func redate(line string, minute int) string {
	return jsonline.HeadOpen + atMinute(minute).Format(jsonline.TimeLayout) + line[len(jsonline.HeadOpen)+jsonline.TimeLen:]
}

// Jobs overlap, die, end twice and log after their end, and the clock jumps.
func TestJobWindowAgreesWithFullList(t *testing.T) {
	long.Costly(t)
	const steps = 60
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		l := newJobLog(t)
		l.lock().Close()
		ids := []string{jobA} // its start was deleted
		var text strings.Builder
		for minute := range steps {
			job := ids[max(0, len(ids)-1-random.IntN(4))]
			line := l.line(inJob(job), fmt.Sprint("w", minute%3), "working", "")
			switch fresh := wire.NewRunID(); random.IntN(7) {
			case 0:
				ids = append(ids, fresh)
				line = l.line(fresh, layout.CollectorWorker, wire.MsgCollectorStarted, startFields)
			case 1:
				ids = append(ids, fresh)
				line = l.line(inJob(fresh), wire.JobWorkerName, wire.MsgJobStarted, startFields)
			case 2, 3:
				line = l.line(inJob(job), wire.JobWorkerName, wire.MsgJobEnded, fmt.Sprint(`,"duration_ms":5,"exit_status":`, minute%2))
			case 4:
				line = l.line(inJob(job), wire.JobWorkerName, wire.MsgJobDied, "")
			}
			if random.IntN(10) == 0 {
				minute = random.IntN(steps)
			}
			text.WriteString(redate(line, minute))
		}
		testutil.AppendFile(t, l.path, text.String())
		list := func(read, shown JobWindow) []Job {
			jobs, err := open(t, l.dir()).JobsIn(t.Context(), read, nil)
			testutil.Must(t, err)
			jobs = slices.DeleteFunc(jobs, func(j Job) bool { return !j.Matches(filter.Filter{Since: shown.Since}) })
			for i := range jobs {
				jobs[i].LatestEnd = time.Time{} // may be the time of the question
			}
			return jobs[max(0, len(jobs)-shown.Last):]
		}
		for n := 1; n <= 6; n++ {
			for _, w := range []JobWindow{{Last: n}, {Since: atMinute(10 * n), Last: steps}} {
				if got, want := list(w, w), list(JobWindow{}, w); !reflect.DeepEqual(got, want) {
					t.Fatalf("seed %d, %+v:\n got %+v\nwant %+v", seed, w, got, want)
				}
			}
		}
	}
}

func TestOldJobsAreNotKept(t *testing.T) {
	const count = 12_000
	l := newJobLog(t)
	var text strings.Builder
	text.WriteString(redate(l.line(jobA, layout.CollectorWorker, wire.MsgCollectorStarted, startFields), 0))
	for minute := range count {
		run := inJob(wire.NewRunID())
		text.WriteString(redate(l.line(run, wire.JobWorkerName, wire.MsgJobStarted, startFields), minute))
		text.WriteString(redate(l.line(run, wire.JobWorkerName, wire.MsgJobEnded, `,"duration_ms":5,"exit_status":0`), minute))
	}
	text.WriteString(redate(l.line(jobA, layout.CollectorWorker, wire.MsgJobEnded, `,"duration_ms":5,"exit_status":4`), count))
	testutil.AppendFile(t, l.path, text.String())

	log := open(t, l.dir())
	jobs, err := log.JobsIn(t.Context(), JobWindow{Since: atMinute(count - 1)}, nil)
	if err != nil || len(jobs) != 2 {
		t.Fatalf("got %d jobs, %v; want 2", len(jobs), err)
	}
	if jobs[0].Brief() != "failed (4)" || jobs[1].Number != count+1 {
		t.Errorf("got %+v, want the first job, which failed within the period, and the last", jobs)
	}
}

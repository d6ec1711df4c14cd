package collector

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// maxRuns is the size of the run table above which runs are evicted.
	maxRuns = 25_000
	// resendWindow is how long after its end a run may still resend, because an acknowledgement was lost.
	resendWindow = 10 * time.Minute
	// silentRunTTL is how long a silent run may still come back: from a pause, or with the rest of its buffer.
	silentRunTTL = 30 * 24 * time.Hour
	// maxProtectedRunsPerWorker is how many runs of one worker these two timeouts protect. More indicate a crash loop,
	// or an attempt to exhaust the collector's memory.
	maxProtectedRunsPerWorker = 100
)

// evictionCandidates returns up to n runs to evict: closed ones before unfinished ones, the oldest first. A run that may be alive
// stays, however full the table is: what it resends would be written twice.
func (t *runTable) evictionCandidates(n int, now time.Time) []*runState {
	newest := slices.SortedFunc(maps.Values(t.runs), func(a, b *runState) int { return cmp.Compare(b.lastSeen, a.lastSeen) })
	var closed, unfinished []*runState
	runs, open := map[string]int{}, map[string]int{}
	for _, r := range newest {
		runs[r.subject]++
		if !r.pending.ended {
			open[r.subject]++
		}
		switch age := now.Sub(time.Unix(0, r.lastSeen)); {
		case r.isLocal || r.pending != r.committed:
		case r.pending.ended:
			if age > resendWindow || runs[r.subject] > maxProtectedRunsPerWorker {
				closed = append(closed, r)
			}
		case age > silentRunTTL || r.subject != "" && open[r.subject] > maxProtectedRunsPerWorker:
			unfinished = append(unfinished, r)
		}
	}
	all := append(unfinished, closed...)
	return all[max(0, len(all)-n):]
}

// evict removes an eighth of a full table, so that sorting it is rare. The counts of those runs move to the history, so the
// totals still cover every run.
func (w *writer) evict(g *commitGroup) error {
	size := len(w.table.runs)
	if size <= max(w.maxRuns, w.evictThreshold) {
		return nil
	}
	g.evicted = w.table.evictionCandidates(size-w.maxRuns+w.maxRuns/8, time.Now())
	w.evictThreshold = size - len(g.evicted) + w.maxRuns/8
	e, unfinished := &w.mutableHistory(g).Evicted, uint64(0)
	var settled []Finding
	for _, r := range g.evicted {
		if r.subject == "" {
			continue // it was never counted
		}
		e.Runs++
		e.Logged += r.pending.lastSeq
		e.Dropped += r.pending.dropped
		e.Lost += r.pending.lost
		e.NotSeenHere += r.pending.unseen
		e.DroppedButWritten += r.pending.overreportedDrops
		if !r.pending.ended {
			unfinished++
		}
		settled = append(settled, r.pending.verdictState.settledFindings()...)
	}
	g.history.Settled = verdict.Of(g.history.Settled...).With(settled...).Findings
	e.Unfinished += unfinished
	if unfinished == 0 {
		return nil
	}
	return w.writeCollectorRecord(g, newCollectorRecord(record.Warn,
		"runs forgotten that never ended: there were too many; what still comes of them is taken for new",
		"count", unfinished, "detail", "run table full: unfinished runs evicted; resent records may be duplicated"))
}

func evictedTotals(e verdict.EvictedTotals) (t Totals) {
	t.add(progress{lastSeq: e.Logged, dropped: e.Dropped, lost: e.Lost, unseen: e.NotSeenHere, overreportedDrops: e.DroppedButWritten})
	return t
}

// A start packs old closed runs: see journal.PackedRuns. They count as evicted, but what they resend is still recognised.

// runInUseFunc returns the test for runs that stay in the table, since a job adds up its totals from Stats.Runs: those of the
// job that starts the collector, and of each job that has a buffer file in the directory.
func runInUseFunc(dir, own string) func(run string) bool {
	job := func(run string) string { return cmp.Or(wire.JobOf(run), run) }
	jobs := sync.OnceValue(func() map[string]bool {
		jobs := map[string]bool{job(own): true}
		for _, f := range ring.ListReadable(layout.BufferDirs(dir), "") {
			jobs[job(f.Info.Identity.Run)] = true
		}
		return jobs
	})
	return func(run string) bool { return jobs()[job(run)] }
}

// find returns a run of the table, or a copy of a packed one; nil if it is not known. Only the writer may call it
// without the lock.
func (t *runTable) find(id string) *runState {
	if r := t.runs[id]; r != nil {
		return r
	}
	stored, ok := t.packed.Run(id)
	if !ok {
		return nil
	}
	r := t.runFromJournal(id, stored)
	r.packed = true
	return r
}

// unpackRun subtracts a packed run from the evicted totals, in the group in which it continues after its end.
func (w *writer) unpackRun(g *commitGroup, r *runState) {
	e := &w.mutableHistory(g).Evicted
	e.Runs--
	e.Logged -= r.committed.lastSeq
}

package collector

import (
	"cmp"
	"maps"
	"os"
	"sync"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

// compactIfDue compacts the run table when it has grown by a sixteenth, which amortises the cost, or when the runs of a burst
// may no longer be spared. It must be called between two commits.
func (w *writer) compactIfDue() {
	t := w.table
	size := len(t.runs) + t.packedCount
	grown := len(t.runs)-w.unpackedAtCompaction > max(size, t.maxRuns)/16
	aged := size > t.maxRuns+t.maxRuns/8 && t.clock().Sub(w.compactedAt).Abs() > journal.ResendWindow
	if (grown || aged) && w.retryTimer == nil {
		w.compact()
	}
}

// compact has the journal pack and forget runs, and takes over the result.
func (w *writer) compact() {
	t := w.table
	inRunningJob := t.runningJobs()
	forgotten := t.forgotten.ofRunningJobs(inRunningJob)
	unfinishedBefore := t.history.Evicted.Unfinished
	changed, err := w.dir.CompactRuns(journal.Compaction{
		MaxRuns:      t.maxRuns,
		InRunningJob: inRunningJob,
		TimedOut:     func(id string) bool { return t.runs[id] != nil && w.presence.timedOut(t.runs[id]) },
		// A packed run cannot tell which part of it was there at the start.
		StaysUnpacked: func(id string) bool { return t.runs[id] != nil && t.runs[id].startTotals != Totals{} },
		OnForget: func(stored journal.RunWithID) {
			if r := t.runs[stored.ID]; r != nil {
				forgotten.add(r, inRunningJob)
			} else if t.countsForJobs(stored.ID) {
				forgotten.add(t.runFromJournal(stored.ID, stored.Run), inRunningJob)
			}
		},
	})
	if changed { // even after an error, since recovery continues from the compacted state
		kept := w.dir.Runs()
		t.mu.Lock()
		maps.DeleteFunc(t.runs, func(id string, r *runState) bool {
			_, ok := kept[id]
			return !ok && !r.isLocal
		})
		t.forgotten = forgotten
		t.noFile.compact(t.runs, inRunningJob)
		t.reloadLocked(w.dir)
		t.mu.Unlock()
		w.presence.timedOutRuns = nil // the next check finds those that are left
	}
	w.markCompacted()
	if n := t.history.Evicted.Unfinished - unfinishedBefore; n > 0 {
		w.reporter.queueRecord(record.Warn,
			"runs forgotten that never ended: there were too many; what still comes of them is taken for new",
			"count", n, "detail", "run table full: unfinished runs evicted; resent records may be duplicated")
	}
	w.handleDirError(err)
}

func (w *writer) markCompacted() {
	w.unpackedAtCompaction = len(w.table.runs)
	w.compactedAt = w.table.clock()
}

// runsInUseAtStart returns logdir.Options.RunInUse. A start does not compact while a settlement waits, because the findings of a
// forgotten run cannot be accepted by its ID.
func (t *runTable) runsInUseAtStart(dir string) func(run string) bool {
	if _, err := os.Stat(layout.StatePath(dir, layout.SettlementFile)); err == nil {
		return nil
	}
	return t.runningJobs()
}

// findRunningJobs returns the test for the runs of the job that starts the collector, and of each job that has a buffer file in the
// directory. The first call of the test lists those files.
func findRunningJobs(dir, own string) func(run string) bool {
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

// unpackRun subtracts a packed run from the history's totals, in the group in which it continues after its end.
func (w *writer) unpackRun(g *commitGroup, r *runState) {
	e := &w.mutableHistory(g).Evicted
	e.Runs--
	e.Logged -= r.committed.lastSeq
}

package overview

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
)

// A View's workers take tens of milliseconds to build from a full run table, so an idle log keeps those of the last View.

// idleWorkersTTL bounds the delay of what changes without a commit, such as ActiveWorkers.
const idleWorkersTTL = 15 * time.Second

// A workersVersion holds the counters that change when a View's workers do.
type workersVersion struct {
	commits, recordsRead uint64
	active, fullest      int
}

func (w *Watcher) workersVersionLocked(r status.Report) workersVersion {
	return workersVersion{r.Commits, w.activity.records, r.Active, r.Fullest}
}

// idleSummary returns the stats without runs, and whether the last View's workers still hold. The caller holds viewMu.
func (w *Watcher) idleSummary(now time.Time) (r status.Report, idle bool) {
	// A rate changes for some seconds after the last record.
	rateMayChange := func(worker Worker) bool {
		return worker.Rate > 0 || now.Sub(worker.LastSeen).Abs() < rateWindowSeconds*time.Second
	}
	if w.Summary == nil || now.Sub(w.workersBuiltAt) >= idleWorkersTTL || slices.ContainsFunc(w.lastView.Workers, rateMayChange) {
		return r, false
	}
	r, ready := w.Summary()
	w.mu.Lock()
	defer w.mu.Unlock()
	return r, ready && r.Started.Equal(w.lastView.Started) && w.workersVersionLocked(r) == w.workersVersion
}

func (v *View) copyWorkers(from *View) {
	v.Workers = from.Workers
	v.TotalWorkers = from.TotalWorkers
	v.ActiveWorkers = from.ActiveWorkers
	v.Connected = from.Connected
}

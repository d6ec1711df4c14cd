package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A worker shows the failure of its latest job only.

// workerJobs are the recent jobs of a worker, in the order of their first records. Jobs may overlap.
type workerJobs []string

const maxWorkerJobs = 64

// add records a job and reports whether it supersedes another.
func (jobs *workerJobs) add(job string) bool {
	if slices.Contains(*jobs, job) {
		return false
	}
	*jobs = append((*jobs)[max(0, len(*jobs)+1-maxWorkerJobs):], job)
	return len(*jobs) > 1
}

// isLatest reports whether no other job has superseded this one.
func (jobs workerJobs) isLatest(job string) bool {
	return !slices.Contains(jobs[:max(0, len(jobs)-1)], job)
}

// A jobHistory tracks the jobs that a log starts and ends. The zero value is empty.
type jobHistory struct {
	leaderJob   string               // the job whose collector started last
	running     map[string]jobStart  // by job
	lastSuccess map[string]time.Time // by app: start of its last successful job, whose workers may have logged nothing
}

type jobStart struct {
	app string
	at  time.Time
}

// add processes a record of the app logbraid.
func (h *jobHistory) add(line []byte) {
	r, ok := outcome.ParseJobLifecycle(line)
	if !ok {
		return
	}
	if h.running == nil || len(h.running)+len(h.lastSuccess) > maxWorkers {
		h.running, h.lastSuccess = map[string]jobStart{}, map[string]time.Time{}
	}
	job := wire.JobOfLifecycleRun(r.Run)
	if r.Msg == wire.MsgCollectorStarted {
		h.leaderJob = job
	}
	start, known := h.running[job]
	switch end := outcome.Of(&r); {
	case end.Scope == outcome.Job:
		delete(h.running, job)
		if end.Failure == "" && end.ExitStatus != nil && start.at.After(h.lastSuccess[start.app]) {
			h.lastSuccess[start.app] = start.at
		}
	case !known:
		app, _ := r.Str("of_app")
		h.running[job] = jobStart{app, r.Time}
	}
}

// jobOf returns the job of a run that is logging now. A run ID contains its job only in a shared directory.
func (h *jobHistory) jobOf(run string) string { return cmp.Or(wire.JobOf(run), h.leaderJob) }

// failureOf returns a worker's failure, unless a successful job of its app has started since.
func (h *jobHistory) failureOf(w Worker) string {
	if h.lastSuccess[w.App].After(w.LastSeen) {
		return ""
	}
	return w.Failure
}

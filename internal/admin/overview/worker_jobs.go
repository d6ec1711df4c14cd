package overview

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A worker shows the failure of its latest job only.

// workerJobs are the recent jobs of a worker, in the order of their first records. Jobs may overlap.
type workerJobs []string

const maxWorkerJobs = 64

// add notes the job of a run, and reports whether that supersedes another.
func (jobs *workerJobs) add(run string) bool {
	job := wire.JobOf(run)
	if job == "" || slices.Contains(*jobs, job) {
		return false
	}
	*jobs = newest(*jobs, []string{job}, maxWorkerJobs)
	return len(*jobs) > 1
}

// isLatest reports whether a run is of no superseded job.
func (jobs workerJobs) isLatest(run string) bool {
	return !slices.Contains(jobs[:max(0, len(jobs)-1)], wire.JobOf(run))
}

// successes tracks each app's last successful job, whose workers may have logged nothing. The zero value is empty.
type successes struct {
	running map[string]jobStart  // by job
	started map[string]time.Time // by app
}

type jobStart struct {
	app string
	at  time.Time
}

// add takes a record of the app logbraid.
func (s *successes) add(line []byte) {
	if s.running == nil || len(s.running)+len(s.started) > maxWorkers {
		s.running, s.started = map[string]jobStart{}, map[string]time.Time{}
	}
	r, _ := record.Parse(line)
	job := wire.JobOfOwn(r.Run)
	start, known := s.running[job]
	starts := r.Msg == wire.MsgCollectorStarted || r.Msg == wire.MsgJobStarted
	switch {
	case starts && !known:
		app, _ := r.Str("of_app")
		s.running[job] = jobStart{app, r.Time}
	case r.Msg == wire.MsgJobEnded:
		delete(s.running, job)
		if status, _ := r.Get("exit_status"); string(status) == "0" && start.at.After(s.started[start.app]) {
			s.started[start.app] = start.at
		}
	}
}

// failureOf returns a worker's failure, unless a successful job of its app has started since. A worker that no job has started
// keeps it.
func (s *successes) failureOf(w Worker) string {
	if wire.JobOf(w.Run) != "" && s.started[w.App].After(w.Seen) {
		return ""
	}
	return w.Failure
}

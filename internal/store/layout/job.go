package layout

import (
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Job identifies one of the jobs that use a log directory. The zero value is a master that does not share its directory.
type Job struct {
	ID        string                // the prefix of its run IDs; "" if they name no job
	Joined    time.Time             // when it joined a directory that another job held; zero if it started the collector
	IsEarlier func(run string) bool // whether a run began before the job; nil means that none did
}

// Owns reports whether a run belongs to the job. A run that names no job, such as that of a worker on another machine, belongs
// to the job that found the directory free. A job's own start and end records belong to no job.
func (j *Job) Owns(id record.Identity) bool {
	job := wire.JobOf(id.Run)
	if job == "" {
		return j.Joined.IsZero()
	}
	return job == j.ID && (id.App != OwnApp || id.Worker != wire.JobWorkerName)
}

// Covers reports whether a run counts in the job's numbers. A job that shares its directory leaves out earlier runs.
// A nil Job covers all runs.
func (j *Job) Covers(id record.Identity) bool {
	if j == nil {
		return true
	}
	return j.Owns(id) && (j.ID == "" || !j.BeganAfter(id))
}

// BeganAfter reports whether the job began after a run.
func (j *Job) BeganAfter(id record.Identity) bool { return j.IsEarlier != nil && j.IsEarlier(id.Run) }

// IsNamedBy reports whether a run names the job. All of such a run counts, also what an earlier collector has taken.
func (j *Job) IsNamedBy(id record.Identity) bool {
	return j != nil && j.ID != "" && wire.JobOf(id.Run) == j.ID
}

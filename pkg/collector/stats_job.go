package collector

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Job identifies one of the jobs that use a collector. The zero value is a master that does not share its directory.
type Job struct {
	ID      string            // the prefix of its run IDs; "" if they name no job
	Joined  time.Time         // when it joined a directory that another job held; zero if it started the collector
	Earlier map[string]Totals // its keys are the runs that began before the job
}

// JobStats is Stats with Runs, Totals, Before and SinceStart limited to one job.
func (c *Collector) JobStats(j Job) Stats { return c.stats(&j) }

// Owns reports whether a run belongs to the job. A run that names no job, such as that of a worker on another machine, belongs
// to the job that found the directory free. A job's own start and end records belong to no job.
func (j *Job) Owns(id record.Identity) bool {
	job := wire.JobOf(id.Run)
	if job == "" {
		return j.Joined.IsZero()
	}
	return job == j.ID && (id.App != ownApp || id.Worker != wire.JobWorker)
}

// covers reports whether a run counts in the job's numbers. A job that shares its directory leaves out earlier runs.
func (j *Job) covers(id record.Identity) bool {
	if j == nil {
		return true
	}
	return j.Owns(id) && (j.ID == "" || !j.inherited(id))
}

func (j *Job) inherited(id record.Identity) bool {
	_, earlier := j.Earlier[id.Run]
	return earlier
}

// began reports whether a run names the job. All of such a run counts, also what an earlier collector has taken.
func (j *Job) began(id record.Identity) bool {
	return j != nil && j.ID != "" && wire.JobOf(id.Run) == j.ID
}

// departedRuns holds what the jobs' totals need of the runs that were evicted since the start.
type departedRuns struct {
	runs        []*run // with an incident
	now, before Totals // of the others, if they name no job
}

func (d *departedRuns) add(r *run) {
	switch {
	case r.subject == "":
	case r.done.verdictState.incident != "" && r.done.ended:
		d.runs = append(d.runs, r)
	case wire.JobOf(r.id.Run) == "":
		d.now.add(r.done)
		d.before = d.before.Add(r.before)
	}
}

func (d *departedRuns) of(j *Job) []*run {
	return slices.DeleteFunc(slices.Clone(d.runs), func(r *run) bool { return !j.covers(r.id) })
}

// totals sums up a job's runs, and those that it has had besides.
func (d *departedRuns) totals(j *Job, runs []*run) (now, before Totals) {
	if j.ID == "" {
		now, before = d.now, d.before
	}
	for _, r := range runs {
		now.add(r.done)
		if !j.began(r.id) {
			before = before.Add(r.before)
		}
	}
	return now, before
}

package errorlist

import (
	"cmp"
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/query/reader"
)

// jobsToCompare returns the job that --new examines, and the job to compare it with. With --app, both belong to that app.
// The error is [reader.ErrNoJob] if there is no earlier job.
func (l *lister) jobsToCompare(ctx context.Context) (current, previous string, err error) {
	current = cmp.Or(l.Request.Job, "last")
	jobs, err := l.jobsOfApps(ctx)
	if err != nil {
		return current, "", err
	}
	if len(jobs) == 0 {
		previous, err = l.log.JobBefore(ctx, current)
		return current, previous, err
	}
	job := jobs[len(jobs)-1]
	if l.Request.Job == "" && !l.Follow { // a running job may have no record of the app yet
		current = job.ID
	} else {
		named, err := l.log.Endings(ctx, reader.Request{Job: current})
		i := slices.IndexFunc(named, func(j reader.Job) bool { return j.Dir == job.Dir })
		if i < 0 {
			return current, "", cmp.Or(err, reader.ErrNoJob)
		}
		job = named[i]
	}
	i := slices.IndexFunc(jobs, func(j reader.Job) bool { return j.ID == job.ID })
	if i < 0 {
		return current, jobs[len(jobs)-1].ID, nil
	}
	shared := func(app string) bool { return slices.Contains(jobs[i].Apps, app) }
	for _, j := range slices.Backward(jobs[:i]) {
		if slices.ContainsFunc(j.Apps, shared) { // a pattern can match several apps
			return current, j.ID, nil
		}
	}
	return current, "", reader.ErrNoJob
}

// jobsOfApps returns the jobs that --app selects. It returns none without that flag, or if the jobs are in several
// directories, since each directory has its own last job.
func (l *lister) jobsOfApps(ctx context.Context) ([]reader.Job, error) {
	var apps reader.Request
	apps.Filter.Apps = l.Request.Filter.Apps
	if len(apps.Filter.Apps) == 0 || l.log.Foreign() {
		return nil, nil
	}
	jobs, err := l.log.Jobs(ctx, nil)
	jobs = slices.DeleteFunc(jobs, func(j reader.Job) bool { return !j.Matches(apps.Filter) })
	if slices.ContainsFunc(jobs, func(j reader.Job) bool { return j.Dir != jobs[0].Dir }) {
		return nil, err
	}
	return jobs, err
}

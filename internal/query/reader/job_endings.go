package reader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// Matches reports whether the job has one of the filter's apps and may have run during its time range. It ignores the rest
// of the filter.
func (j Job) Matches(f filter.Filter) bool {
	if j.goneBy.Before(f.Since) || !f.Until.IsZero() && !j.Started.Before(f.Until) {
		return false
	}
	apps := record.Filter{Apps: f.Apps}
	if len(j.Apps) == 0 {
		return apps.MatchIdentity("", "")
	}
	return slices.ContainsFunc(j.Apps, func(app string) bool { return apps.MatchIdentity(app, "") })
}

// Endings returns the jobs that match a request's job, apps and time range, with their status, oldest first. The jobs have
// no numbers or counts, and only the app of their start record. The result is empty if the request selects records by
// anything else, or selects only fatal ones.
func (l *Log) Endings(ctx context.Context, req Request) ([]Job, error) {
	if excludesEndings(req.Filter) {
		return nil, nil
	}
	sources, err := l.withJob(ctx, &req, false)
	if err != nil {
		return nil, err
	}
	sources = slices.DeleteFunc(slices.Clone(sources), func(s Source) bool { return s.foreign })
	jobs, err := jobsOf(sources, func(s Source) ([]Job, error) {
		if req.Job != "" {
			return s.oneJob(ctx, req.Job)
		}
		jobs, _, err := s.jobs(ctx)
		for i, j := range jobs {
			jobs[i].Records, jobs[i].Warnings, jobs[i].Errors, jobs[i].Workers, jobs[i].Apps = 0, 0, 0, 0, []string{}
			if j.app != "" {
				jobs[i].Apps = []string{j.app}
			}
		}
		return jobs, err
	})
	return slices.DeleteFunc(jobs, func(j Job) bool { return !j.Matches(req.Filter) }), err
}

// excludesEndings reports whether a filter selects only fatal records, or selects by something that a job as a whole lacks.
func excludesEndings(f filter.Filter) bool {
	if f.Level > record.Error {
		return true
	}
	byOrigin := len(f.Loggers)+len(f.Workers) > 0 || f.Run != ""
	byContent := f.Grep != nil || f.Expr != nil
	custom := f.Extract != nil || f.Test != nil
	return byOrigin || byContent || custom
}

// oneJob returns a single job with its status. It reads backwards from the end of the log only as far as the job's start.
func (s Source) oneJob(ctx context.Context, job string) ([]Job, error) {
	e := s.evidence()
	scope, err := s.scopeOf(ctx, job)
	if err != nil {
		return nil, err
	}
	e.addWaiting(scope.finder.lifecycles)
	j := Job{ID: scope.id, Dir: s.Dir, Started: scope.begins.started}
	e.describe(&j, scope.begins, collectorsOf(scope.marks), scope.finder.lifecycles[scope.id], time.Time{})
	return []Job{j}, nil
}

func (s Source) scopeOf(ctx context.Context, job string) (jobScope, error) {
	all, done, err := s.open()
	if err != nil {
		return jobScope{}, err
	}
	defer done()
	return s.findJob(ctx, all, job)
}

// JobIDs resolves a request's job to its ID in each directory. A caller can thus keep referring to the job that is "last" now.
func (l *Log) JobIDs(ctx context.Context, req Request, following bool) (ids []string, err error) {
	sources, err := l.withJob(ctx, &req, following)
	for _, s := range sources {
		if !s.foreign {
			scope, failed := s.scopeOf(ctx, req.Job)
			ids, err = append(ids, scope.id), cmp.Or(err, failed)
		}
	}
	return ids, err
}

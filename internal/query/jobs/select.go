package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
)

// indexed returns the targets whose records can be selected by job.
func indexed(targets []source.Target) []source.Target {
	return slices.DeleteFunc(slices.Clone(targets), func(t source.Target) bool { return t.Source.JobIndex() == nil })
}

// Select returns the sources that have the request's job, and replaces a job's number by its ID.
func (c Catalog) Select(ctx context.Context, req *source.Request, following bool) (targets []source.Target, err error) {
	if n, err := strconv.ParseUint(req.Job, 10, 24); err == nil { // an ID is too long to parse as such a number
		id, err := c.idByNumber(ctx, int(n))
		if id == "" {
			return nil, cmp.Or(err, source.NoJobError(req.Job))
		}
		req.Job = id
	}
	if req.Job == "" {
		return source.Targets(c.Sources), nil
	}
	targets, err = source.AskAll(ctx, source.Targets(c.Sources), func(ctx context.Context, t source.Target) (source.Target, error) {
		t, err := c.selectIn(ctx, t.Source, *req, following)
		if errors.Is(err, source.ErrNoJob) {
			return source.Target{}, nil
		}
		return t, err
	})
	if err != nil {
		return nil, err
	}
	targets = slices.DeleteFunc(targets, func(t source.Target) bool { return t.Source == nil })
	if len(targets) == 0 {
		return nil, source.NoJobError(req.Job, req.JobApps...)
	}
	return targets, nil
}

// selectIn returns [source.ErrNoJob] if a source is to be left out.
func (c Catalog) selectIn(ctx context.Context, s source.Source, req source.Request, following bool) (source.Target, error) {
	alone := len(c.Sources) == 1
	if s.JobIndex() == nil { // its records count as one job
		if req.Job == "last" || alone && req.Job == source.UnattributedJobID {
			return source.Target{Source: s}, nil
		}
		return source.Target{}, source.ErrNoJob
	}
	t, err := resolveByApps(ctx, s, req, following)
	if err == nil && req.Job != "last" && !alone {
		_, err = s.JobIndex().JobID(ctx, t.Job(req))
	}
	return t, err
}

// resolveByApps applies a request's JobApps to its job: "last" and "previous" count only the jobs in which such an app took part, if
// there are any, and another job gets a note. A follower keeps a running last job, which the app may yet join.
func resolveByApps(ctx context.Context, s source.Source, req source.Request, following bool) (source.Target, error) {
	t := source.Target{Source: s}
	apps := filter.Filter{Apps: req.JobApps}
	if len(apps.Apps) == 0 {
		return t, nil
	}
	tookPart := func(j source.Job) bool {
		return j.Matches(apps) || j.StartApp != "" && apps.MatchIdentity(j.StartApp, "")
	}
	named, err := s.JobIndex().Job(ctx, req.Job)
	if err != nil {
		return t, nil // it recurs when the job is read, where a follower can wait for the log
	} else if req.Job != "previous" && len(named.Apps) > 0 && tookPart(named) {
		return t, nil // the start record spares counting the whole log
	}
	jobs, _, err := s.Jobs(ctx, source.JobWindow{})
	jobs = slices.DeleteFunc(jobs, func(j source.Job) bool { return !tookPart(j) })
	i := len(jobs) - 1
	if req.Job == "previous" {
		i--
	}
	otherRuns := named.Status == source.Running && (i < 0 || jobs[i].Status != source.Running)
	mayJoin := following && req.Job == "last" && otherRuns
	switch {
	case mayJoin || req.Job != "last" && req.Job != "previous":
		if !slices.ContainsFunc(jobs, func(j source.Job) bool { return j.ID == named.ID }) && !apps.MatchIdentity(wire.OwnLogger, "") {
			t.Note = fmt.Sprintf("job %s has no record of the app %s", named.ID, strings.Join(apps.Apps, ","))
		}
	case i < 0 && len(jobs) > 0:
		return t, source.NoJobError(req.Job)
	case i >= 0 && jobs[i].ID != named.ID:
		t.PickedJob = jobs[i].ID
	}
	return t, err
}

// idByNumber returns the ID of job number n, or "" if there is none.
func (c Catalog) idByNumber(ctx context.Context, n int) (string, error) {
	cache := cmp.Or(c.IDs, new(sync.Map))
	if id, known := cache.Load(n); known {
		return id.(string), nil
	}
	jobs, err := c.List(ctx, source.JobWindow{}, nil)
	if err != nil || n == 0 || n > len(jobs) {
		return "", err
	}
	cache.Store(n, jobs[n-1].ID)
	return jobs[n-1].ID, nil
}

// ResolveIDs resolves a request's job to its ID in each source. A caller can thus keep referring to the job that is "last" now.
func (c Catalog) ResolveIDs(ctx context.Context, req source.Request, following bool) (ids []string, err error) {
	targets, err := c.Select(ctx, &req, following)
	if err != nil {
		return nil, err
	}
	return source.AskAll(ctx, indexed(targets), func(ctx context.Context, t source.Target) (string, error) {
		return t.Source.JobIndex().JobID(ctx, t.Job(req))
	})
}

// Before returns the name of the job that ran before job in the same directory. An empty job means the last one. The
// error is [ErrNoJob] if there was none.
func (c Catalog) Before(ctx context.Context, job string) (string, error) {
	req := source.Request{Job: cmp.Or(job, "last")}
	targets, err := c.Select(ctx, &req, false)
	if err != nil {
		return "", err
	}
	for _, t := range indexed(targets) {
		switch id, err := t.Source.JobIndex().JobBefore(ctx, req.Job); {
		case err != nil:
			return "", err
		case id != "" && req.Job == "last":
			return "previous", nil
		case id != "":
			return id, nil
		}
	}
	return "", fmt.Errorf("%w: none ran before %s", source.ErrNoJob, req.Job)
}

// CheckUntilEnd returns an error if a request cannot use UntilJobEnd.
func CheckUntilEnd(req source.Request, sources []source.Source) error {
	switch {
	case req.Job == "":
		return errors.New("following until the end needs a job")
	case len(sources) != 1:
		return errors.New("following a job until its end needs one log directory, not several")
	case sources[0].JobIndex() == nil:
		return fmt.Errorf("cannot follow a job until its end: %s is not a logbraid log", sources[0].Describe().Path)
	}
	return nil
}

package jobs

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source"
)

// Origins gives each record the job that scopes its keys, such as the number of a trial. It is safe for concurrent use.
//
// A collector's restart begins a new job, but not a new search, so a run keeps the job in which it began. A master's job is a
// program of its own: a worker that joins one master after another works for each in turn.
type Origins struct {
	ctx     context.Context
	catalog Catalog
	lookup  *jobLookup
}

// Origins returns the origins of the sources' runs. They read the index only for a run ID that names no job.
func (c Catalog) Origins(ctx context.Context) *Origins {
	return &Origins{ctx: ctx, catalog: c, lookup: newJobLookup(c.Sources)}
}

// setOrigins sets Origin and Shared in a table whose ranges are ordered.
func setOrigins(table source.JobTable) {
	shared := map[string]bool{}
	for _, ranges := range table {
		for i, r := range ranges {
			ranges[i].Origin = r.Job
			if i > 0 && !r.ByMaster && !ranges[i-1].ByMaster {
				ranges[i].Origin = ranges[i-1].Origin
				shared[r.Job] = shared[r.Job] || ranges[i].Origin != r.Job
			}
		}
	}
	for _, ranges := range table {
		for i, r := range ranges {
			ranges[i].Shared = shared[r.Job]
		}
	}
}

// Of is a filter.TrailerJobResolver.
func (o *Origins) Of(tail jsonline.Trailer) (origin []byte, sharedJob string) {
	if job := wire.JobOf(tail.Run); len(job) > 0 {
		return job, ""
	}
	r := o.lookup.rangeOf(o.ctx, tail)
	if r.Shared {
		sharedJob = r.Job
	}
	return jsonline.UnsafeBytes(r.Origin), sharedJob
}

// OfLine is a filter.JobResolver.
func (o *Origins) OfLine(line []byte) string {
	tail, _ := jsonline.ScanTrailer(line)
	origin, _ := o.Of(tail)
	return string(origin)
}

// Widen returns a request for all records that share an origin with one of req's job. That is req itself, unless a run has
// continued into that job or out of it.
func (o *Origins) Widen(ctx context.Context, req source.Request) (source.Request, error) {
	jobs, err := o.selectedJobs(ctx, req)
	if err != nil || !slices.ContainsFunc(jobs, hasNoMaster) {
		return req, err
	}
	if err := o.lookup.rebuildIfChanged(ctx); err != nil {
		return req, err
	}
	wanted := map[string]bool{"": true} // another program's file counts as the last job
	for _, j := range jobs {
		wanted[j.ID] = true
	}
	var crossing []string
	for _, ranges := range *o.lookup.table.Load() {
		for _, r := range ranges {
			if wanted[r.Job] != wanted[r.Origin] {
				crossing = append(crossing, r.Origin)
			}
		}
	}
	if len(crossing) == 0 {
		return req, nil
	}
	for _, origin := range crossing {
		wanted[origin] = true
	}
	req.Job = ""
	req.Filter = req.Filter.WithMatch(func(line []byte) bool { return wanted[o.OfLine(line)] })
	return req, nil
}

// MayOutliveJob reports whether the runs of req's job may continue in another job, as they do under a collector.
func (o *Origins) MayOutliveJob(ctx context.Context, req source.Request) (bool, error) {
	jobs, err := o.selectedJobs(ctx, req)
	return slices.ContainsFunc(jobs, hasNoMaster), err
}

// hasNoMaster takes a job from a [source.JobIndex], whose only app is that of its start record.
func hasNoMaster(j source.Job) bool { return len(j.Apps) == 0 }

// selectedJobs returns the job that a request names in each source. It returns none if the request is for all jobs.
func (o *Origins) selectedJobs(ctx context.Context, req source.Request) ([]source.Job, error) {
	targets, err := o.catalog.Select(ctx, &req, false)
	if err != nil || req.Job == "" {
		return nil, err
	}
	return source.AskAll(ctx, indexed(targets), func(ctx context.Context, t source.Target) (source.Job, error) {
		return t.Source.JobIndex().Job(ctx, t.Job(req))
	})
}

package directory

import (
	"cmp"
	"context"
	"math"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
)

// locate returns the span that holds the requested records, without reading much of what precedes them. If other jobs have
// records in that span too, it restricts the reader to the requested ones. The [jobs.Mode] decides how.
func (r *reader) locate(ctx context.Context, all []logfile.File) (span, error) {
	mode := jobs.Reading{Job: r.Job, UntilEnd: r.jobWatch != nil, Follows: r.Wait != nil, Committed: r.Committed}.Mode()
	switch {
	case r.Marked != nil: // a job's final report knows where the job begins
		scope := r.source.markedScope(*r.Marked, all)
		r.restrictToJob(scope.ownsLine)
		return r.narrow(ctx, scope.span)
	case mode == jobs.AllJobs:
		return r.narrow(ctx, r.spanOfJobField(ctx, all))
	case r.point.OpenScope != nil: // an interrupted follower has selected its jobs already
		r.restoreOpenScope(ctx, *r.point.OpenScope)
		return r.narrow(ctx, fullSpan(all))
	case mode == jobs.LastCommitted:
		return r.locateLastCommitted(ctx, all)
	}
	scope, err := r.findFirstJob(ctx, all)
	if err != nil {
		return span{}, err
	}
	switch mode {
	case jobs.UntilEnd:
		return r.locateUntilEnd(ctx, scope)
	case jobs.LastFollowed:
		return r.locateLastFollowed(ctx, scope)
	case jobs.LastOnward:
		return r.locateLastOnward(ctx, scope)
	}
	return r.locateOneJob(ctx, scope)
}

// findFirstJob finds the job with which the read begins, and keeps its ID for a resumed read.
func (r *reader) findFirstJob(ctx context.Context, all []logfile.File) (jobScope, error) {
	scope, err := r.source.findJob(ctx, all, cmp.Or(r.PickedJob, r.Job))
	if err != nil {
		return scope, err
	}
	r.point.Job = scope.id
	return scope, nil
}

func (r *reader) locateOneJob(ctx context.Context, scope jobScope) (span, error) {
	r.restrictToScope(scope)
	r.saveOpenScope(scope, nil)
	r.skipOtherJobs(&scope)
	return r.narrow(ctx, scope.indexedSpan())
}

func (r *reader) locateUntilEnd(ctx context.Context, scope jobScope) (span, error) {
	r.restrictToScope(scope)
	r.skipOtherJobs(&scope)
	if r.jobWatch.finished {
		return r.narrow(ctx, scope.indexedSpan())
	}
	scope.extendToLogEnd() // a later collector may deliver the job's remaining records
	s, err := r.narrow(ctx, scope.span)
	r.jobWatch.beginAt(scope, s.from)
	r.restrictToJob(r.jobWatch.ownsLine)
	return s, err
}

func (r *reader) locateLastCommitted(ctx context.Context, all []logfile.File) (span, error) {
	end := r.source.committedEnd(all) // first, so that it precedes any job that starts during the read
	scope, err := r.findFirstJob(ctx, all)
	if err != nil {
		return span{}, err
	}
	if scope.from.before(end) && end.before(scope.to) {
		scope.to = end
	}
	return r.locateOneJob(ctx, scope)
}

// locateLastFollowed makes the later jobs part of the filter, so that a tail counts only the records that are shown.
// restrictToOnward would drop some of them afterwards.
func (r *reader) locateLastFollowed(ctx context.Context, scope jobScope) (span, error) {
	first := jobs.Start{ID: scope.id, Time: scope.start.started}
	scope.isLater = jobs.LaterThan(ctx, r.source, first)
	if r.PickedJob == "" { // it is the newest job, so the existing zones have no later one
		r.skipOtherJobs(&scope)
	} else {
		// JobApps has picked an older job. Runs that name no job are assigned by time, so an open period from the
		// newest boundary on includes those of the current job and of later ones.
		since := scope.boundaries[len(scope.boundaries)-1].started.UTC().Format(jsonline.TimeLayout)
		scope.leaderPeriods = append(scope.leaderPeriods, [2]string{since})
		scope.extendToLogEnd()
	}
	r.restrictToScope(scope)
	r.saveOpenScope(scope, &first)
	return r.narrow(ctx, scope.indexedSpan())
}

func (r *reader) locateLastOnward(ctx context.Context, scope jobScope) (span, error) {
	first := jobs.Start{ID: scope.id, Time: scope.start.started}
	r.point.OpenScope = &openScope{Onward: &first}
	onward := jobs.NewOnward(r.source, first)
	if scope.start.kind == kindStarted {
		onward.Leader = scope.id
	}
	// The job's records may precede its start record, so the span begins with the log. Onward then needs the list of
	// older jobs to leave those out.
	if scope.start.mayBeLate {
		if err := onward.ListOlder(ctx); err != nil {
			return span{}, err
		}
	}
	r.restrictToOnward(ctx, onward)
	scope.extendToLogEnd()
	return r.narrow(ctx, scope.span)
}

// committedEnd returns the position after the last committed record.
func (s Source) committedEnd(all []logfile.File) position {
	end := fullSpan(all).to
	if offset := s.committedOffset(all[end.file]); offset != math.MaxInt64 {
		end.offset = offset
	}
	return end
}

// saveOpenScope puts a follower's scope into its resume point, unless the scope ends within the log. laterThan is nil if later
// jobs are not read. Call it after restrictToScope.
func (r *reader) saveOpenScope(scope jobScope, laterThan *jobs.Start) {
	if r.Wait != nil && scope.to.offset < 0 {
		r.point.OpenScope = &openScope{Restricted: r.Filter.InJob != nil, LeaderPeriods: scope.leaderPeriods, LaterThan: laterThan}
	}
}

// restoreOpenScope restricts a resumed follower as it was before its interruption.
func (r *reader) restoreOpenScope(ctx context.Context, open openScope) {
	switch {
	case open.Onward != nil:
		r.restrictToOnward(ctx, jobs.NewOnward(r.source, *open.Onward))
	case open.Restricted:
		scope := jobScope{id: r.Job, leaderPeriods: open.LeaderPeriods}
		if open.LaterThan != nil {
			scope.isLater = jobs.LaterThan(ctx, r.source, *open.LaterThan)
		}
		r.restrictToJob(scope.ownsLine)
	}
}

// skipOtherJobs lets the read skip the zones without a record of the job. Context records may be in those.
func (r *reader) skipOtherJobs(scope *jobScope) {
	if scope.hasOtherJobs && r.ContextRecords == 0 {
		scope.skipper.job = scope
	}
}

// restrictToScope filters by the scope, if its span has records of other jobs or may yet get some.
func (r *reader) restrictToScope(scope jobScope) {
	mayGetOtherJobs := r.Wait != nil && scope.id != source.UnattributedJobID
	if scope.hasOtherJobs || mayGetOtherJobs {
		r.restrictToJob(scope.ownsLine)
	}
}

func (r *reader) restrictToJob(owns func(line []byte) bool) {
	r.Filter.InJob = owns
	r.Matcher = filter.NewMatcher(r.Filter)
}

// restrictToOnward keeps the records of older jobs from the sink.
func (r *reader) restrictToOnward(ctx context.Context, onward *jobs.Onward) {
	show := r.Show
	var trailers jsonline.TrailerScanner
	r.Show = func(found source.Result) error {
		if found.Line == nil {
			onward.MarkGap()
			return show(found)
		}
		if !trailers.Scan(found.Line) {
			trailers = jsonline.TrailerScanner{}
		}
		included, err := onward.Includes(ctx, &trailers.Trailer)
		if !included {
			return err
		}
		return show(found)
	}
}

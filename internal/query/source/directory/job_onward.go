package directory

import (
	"context"
	"math"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
)

// continuesIntoLaterJobs reports whether the request is a consumer's for the last job. Its cursor must not pass an unread
// record of a later job.
func (r *reader) continuesIntoLaterJobs() bool {
	return r.Job == "last" && r.Committed && r.jobWatch == nil
}

// committedEnd returns the position after the last committed record.
func (s Source) committedEnd(all []logfile.File) position {
	end := fullSpan(all).to
	if offset := s.committedOffset(all[end.file]); offset != math.MaxInt64 {
		end.offset = offset
	}
	return end
}

// locateOnward is locate for a follower of a job and all later ones.
func (r *reader) locateOnward(ctx context.Context, scope jobScope) (span, error) {
	first := jobs.Start{ID: scope.id, Time: scope.start.started}
	r.point.Job = scope.id
	r.point.OpenScope = &openScope{Onward: &first}
	onward := jobs.NewOnward(r.source, first)
	if scope.start.kind == kindStarted {
		onward.Leader = scope.id
	}
	if scope.start.mayBeLate { // the span begins with the log
		if err := onward.ListOlder(ctx); err != nil {
			return span{}, err
		}
	}
	r.restrictToOnward(ctx, onward)
	scope.to = fullSpan(scope.files).to
	return r.narrow(ctx, scope.span)
}

// laterThan returns the isLater of a jobScope, or nil if first is nil. That is part of the filter, so a tail counts only the records
// that are shown. restrictToOnward would drop some of them afterwards.
func (r *reader) laterThan(ctx context.Context, first *jobs.Start) func(job string) bool {
	if first == nil {
		return nil
	}
	return jobs.LaterThan(ctx, r.source, *first)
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

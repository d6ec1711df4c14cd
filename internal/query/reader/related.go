package reader

import (
	"context"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// collectRelatedValues resolves Filter.Related with one search for the matches. The notes describe what it skipped. The error
// may be [filter.ErrTooManyRelated].
func (l *Log) collectRelatedValues(ctx context.Context, req Request) (related *filter.RelatedValues, notes []string, err error) {
	req.Filter, err = l.AttachJobResolver(ctx, req.Filter)
	if err != nil {
		return nil, nil, err
	}
	if req.Filter.JobOf == nil {
		req.Filter.JobOf = l.fastJobResolver(ctx)
	}
	related = filter.NewRelatedValues(req.Filter, req.Filter.JobOf)
	matches := Request{Filter: req.Filter, Job: req.Job, JobApps: req.JobApps, Progress: req.Progress, Unordered: true}
	matches.Filter.RelatedFields = nil
	err = l.walk(ctx, matches, resultSink{skipped: new(skipCounts), show: func(f Result) error {
		if f.Notice == "" {
			return related.Add(f.Line)
		}
		notes = append(notes, f.Notice)
		return nil
	}})
	return related, append(notes, related.Notes()...), err
}

// walkRelated is run for a request with Filter.Related.
func (l *Log) walkRelated(ctx context.Context, req Request, out resultSink) error {
	related, notes, err := l.collectRelatedValues(ctx, req)
	if err != nil {
		return err
	}
	if out.wait != nil {
		notes = append(notes, fmt.Sprintf("following only the values of %s that have matched so far", related.DescribeFields()))
	}
	show := out.show
	if err := showNotes(show, notes); err != nil {
		return err
	}
	out.show = func(f Result) error {
		if slices.Contains(notes, f.Notice) { // both searches report the same damage
			return nil
		}
		return show(f)
	}
	req.Filter = related.Filter()
	if err := l.walk(ctx, req, out); err != nil {
		return err
	}
	return showNotes(show, related.JobNotes())
}

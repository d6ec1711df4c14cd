package reader

import (
	"context"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/source"
)

// collectRelatedValues resolves Filter.Related with one search for the matches. The notes describe what it skipped. The error
// may be [filter.ErrTooManyRelated].
func (l *Log) collectRelatedValues(ctx context.Context, req Request) (related *filter.RelatedValues, notes []Result, err error) {
	req.Filter, err = l.AttachJobResolver(ctx, req.Filter)
	if err != nil {
		return nil, nil, err
	}
	if req.Filter.JobOf == nil {
		req.Filter.JobOf = jobs.FastResolver(ctx, l.sources)
	}
	related = filter.NewRelatedValues(req.Filter, req.Filter.JobOf)
	matches := Request{
		Selection:   Selection{Filter: req.Filter, Job: req.Job, JobApps: req.JobApps},
		ReadOptions: ReadOptions{Progress: req.Progress, Unordered: true},
	}
	matches.Filter.RelatedFields = nil
	err = l.walk(ctx, matches, source.Sink{Skipped: new(source.SkipCounts), Show: func(f Result) error {
		if f.Notice == "" {
			return related.Add(f.Line)
		}
		notes = append(notes, f)
		return nil
	}})
	for _, note := range related.Notes() {
		notes = append(notes, Result{Notice: note, Informational: true})
	}
	return related, notes, err
}

// walkRelated is walk for a request with Filter.Related.
func (l *Log) walkRelated(ctx context.Context, req Request, out source.Sink) error {
	related, notes, err := l.collectRelatedValues(ctx, req)
	if err != nil {
		return err
	}
	if out.Wait != nil {
		note := fmt.Sprintf("following only the values of %s that have matched so far", related.DescribeFields())
		notes = append(notes, Result{Notice: note, Informational: true})
	}
	show := out.Show
	for _, note := range notes {
		if err := show(note); err != nil {
			return err
		}
	}
	out.Show = func(f Result) error {
		if slices.ContainsFunc(notes, func(note Result) bool { return note.Notice == f.Notice }) { // both searches report the same damage
			return nil
		}
		return show(f)
	}
	req.Filter = related.Filter()
	req.MayOmitSeq = false // the filter no longer names its fields
	if err := l.walk(ctx, req, out); err != nil {
		return err
	}
	return source.ShowHints(show, related.JobNotes())
}

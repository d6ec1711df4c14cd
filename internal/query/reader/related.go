package reader

import (
	"context"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// Relate resolves Filter.Related, by one search for the matches. The request that it returns asks for every record of the job that
// shares the field's value with a match. The notes say what that search left out. The error may be [filter.ErrTooManyRelated].
//
// Read, Follow, Scan and Gather do this themselves. It is for a caller that reads several times, or matches lines itself.
func (l *Log) Relate(ctx context.Context, req Request) (_ Request, notes []string, err error) {
	if req.Filter.Related == "" {
		return req, nil, nil
	}
	relation := filter.NewRelation(req.Filter)
	matches := Request{Filter: req.Filter, Job: req.Job, Progress: req.Progress, Unordered: true}
	matches.Filter.Related = ""
	err = l.run(ctx, matches, output{skipped: new(skipped), show: func(f Found) error {
		if f.Missed == "" {
			return relation.Add(f.Line)
		}
		notes = append(notes, f.Missed)
		return nil
	}})
	if err != nil {
		return req, nil, err
	}
	req.Filter = relation.Filter()
	return req, append(notes, relation.Notes()...), nil
}

// runRelated is run for a request with Filter.Related.
func (l *Log) runRelated(ctx context.Context, req Request, out output) error {
	related, notes, err := l.Relate(ctx, req)
	if err != nil {
		return err
	}
	if out.wait != nil {
		notes = append(notes, fmt.Sprintf("following only the values of %q that have matched so far", req.Filter.Related))
	}
	show := out.show
	if err := showNotes(show, notes); err != nil {
		return err
	}
	out.show = func(f Found) error {
		if slices.Contains(notes, f.Missed) { // both searches meet the same damage
			return nil
		}
		return show(f)
	}
	return l.run(ctx, related, out)
}

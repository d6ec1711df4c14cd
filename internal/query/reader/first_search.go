package reader

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/source"
)

// A firstSearch collects what a filter needs from other records: the values of its lookups, and those of Filter.RelatedFields.
type firstSearch struct {
	log     *Log
	req     Request               // its filter is replaced by the one for the second search
	related *filter.RelatedValues // nil without Filter.RelatedFields
	notes   []Result              // they describe what was skipped
}

// searchFirst runs the searches that req's filter needs before it can be applied, if any. The error may be
// [filter.ErrTooManyRelated].
func (l *Log) searchFirst(ctx context.Context, req Request) (s *firstSearch, err error) {
	req.Filter, err = l.AttachJobResolver(ctx, req.Filter)
	s = &firstSearch{log: l, req: req}
	if err != nil || !req.Filter.DependsOnOtherRecords() {
		return s, err
	}
	origins := l.Origins(context.WithoutCancel(ctx)) // a PagingCache keeps the filter for further requests
	s.req.MayOmitSeq = false                         // a key may have the seq
	if len(req.Filter.RelatedFields) > 0 && req.Filter.NeedsLookups() {
		req.Filter.Derived.WidenLookups() // the selected records are not known yet
		if err := s.collectLookups(ctx, origins); err != nil {
			return s, err
		}
	}
	if err := s.collectRelatedValues(ctx, origins.OfLine); err != nil {
		return s, err
	}
	return s, s.collectLookups(ctx, origins)
}

// collectLookups fills the lookups, unless they are filled.
func (s *firstSearch) collectLookups(ctx context.Context, origins *jobs.Origins) error {
	lookups := filter.NewLookupCollector(s.req.Filter.Derived, origins.Of)
	if lookups == nil {
		return nil
	}
	wholeRuns, err := origins.Widen(ctx, Request{Selection: s.inJob(filter.Filter{})})
	if err != nil {
		return err
	}
	earlierNotes := len(s.notes)
	if err := s.collectLookupKeys(ctx, lookups, wholeRuns.Selection); err != nil {
		return err
	}
	wholeRuns.Filter, err = lookups.WithValues(wholeRuns.Filter)
	if err != nil {
		return err
	}
	if err := s.collect(ctx, wholeRuns.Selection, lookups.Add); err != nil {
		return err
	}
	added := slices.DeleteFunc(s.notes[earlierNotes:], func(note Result) bool { return note.OnFilter }) // not the user's filters
	s.notes = s.notes[:earlierNotes+len(added)]
	s.addHints(lookups.Finish()...)
	s.req.Filter = lookups.WithoutLaterKeys(s.req.Filter)
	return nil
}

// collectLookupKeys narrows the lookups to the keys of the records that the request may select. If those are too many, the lookups
// keep every key that has a value, which may be fewer.
func (s *firstSearch) collectLookupKeys(ctx context.Context, lookups *filter.LookupCollector, wholeRuns Selection) error {
	selected := s.req.Selection
	if selected.Filter.NeedsLookups() {
		selected.Last = 0
	}
	selected.Filter = selected.Filter.WithoutLookups()
	var candidates []Selection
	if selected.Last > 0 || !selected.Filter.PassesAll() {
		candidates = append(candidates, selected)
	}
	wholeRuns.Filter.Expr = s.req.Filter.TextOfEachKey()
	if wholeRuns.Filter.Expr != nil && selected.ContextRecords == 0 {
		candidates = append(candidates, wholeRuns)
	}
	for _, candidate := range candidates {
		err := lookups.Narrow(func(add func(line []byte) error) error { return s.collect(ctx, candidate, add) })
		if !errors.Is(err, filter.ErrTooManyKeys) {
			return err
		}
	}
	return nil
}

func (s *firstSearch) collectRelatedValues(ctx context.Context, jobOf filter.JobResolver) error {
	matches := s.req.Filter
	if len(matches.RelatedFields) == 0 {
		return nil
	}
	if matches.JobOf == nil {
		matches.JobOf = jobOf
	}
	s.related = filter.NewRelatedValues(matches, matches.JobOf)
	matches.RelatedFields = nil
	err := s.collect(ctx, s.inJob(matches), s.related.Add)
	s.addHints(s.related.Notes()...)
	s.req.Filter = s.related.Filter()
	return err
}

// inJob selects the records of the request's job that pass f.
func (s *firstSearch) inJob(f filter.Filter) Selection {
	return Selection{Filter: f, Job: s.req.Job, JobApps: s.req.JobApps}
}

// collect passes add the selected records.
func (s *firstSearch) collect(ctx context.Context, selected Selection, add func(line []byte) error) error {
	needsOrder := selected.Last != 0 || selected.ContextRecords > 0
	req := Request{Selection: selected, ReadOptions: ReadOptions{Progress: s.req.Progress, Unordered: !needsOrder}}
	return s.log.search(ctx, req, source.Sink{Skipped: new(source.SkipCounts), Show: func(f Result) error {
		if f.Notice == "" {
			return add(f.Line)
		}
		if !s.hasNote(f) {
			s.notes = append(s.notes, f)
		}
		return nil
	}})
}

func (s *firstSearch) addHints(hints ...string) {
	for _, hint := range hints {
		s.notes = append(s.notes, Result{Notice: hint, Informational: true})
	}
}

func (s *firstSearch) hasNote(f Result) bool {
	return slices.ContainsFunc(s.notes, func(note Result) bool { return note.Notice == f.Notice })
}

// walk passes out the results of a request, after a first search if its filter needs one.
func (l *Log) walk(ctx context.Context, req Request, out source.Sink) error {
	first, err := l.searchFirst(ctx, req)
	if err != nil {
		return err
	}
	if first.related != nil && out.Wait != nil {
		first.addHints(fmt.Sprintf("following only the values of %s that have matched so far", first.related.DescribeFields()))
	}
	show := out.Show
	for _, note := range first.notes {
		if err := show(note); err != nil {
			return err
		}
	}
	if len(first.notes) > 0 {
		out.Show = func(f Result) error {
			if first.hasNote(f) { // both searches report the same damage
				return nil
			}
			return show(f)
		}
	}
	if err := l.search(ctx, first.req, out); err != nil {
		return err
	}
	if err := source.ShowHints(show, req.Filter.OtherJobNotes()); err != nil || first.related == nil {
		return err
	}
	return source.ShowHints(show, first.related.JobNotes())
}

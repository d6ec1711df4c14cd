package reader

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
)

// Around calls show for one record, and for up to n records of its run before and after it in the same directory.
func (l *Log) Around(ctx context.Context, ref Ref, n int, show func(Result) error) error {
	shownAfter := -1
	out := source.Sink{Skipped: new(source.SkipCounts), Show: func(f Result) error {
		if f.Notice != "" {
			return nil
		}
		if f.Match || shownAfter >= 0 {
			shownAfter++
		}
		if err := show(f); err != nil || shownAfter < n {
			return err
		}
		return source.ErrStop
	}}
	sources := l.sourcesOf(ctx, ref)
	for _, guess := range []bool{true, false} {
		for _, s := range sources {
			req := Request{
				Selection: Selection{Filter: filter.Filter{Run: ref.Run}, ContextRecords: n},
				Plan:      source.Plan{Ref: ref, UseEstimate: guess},
			}
			err := s.Read(ctx, req, out)
			if errors.Is(err, source.ErrStop) {
				return nil
			} else if err != nil || shownAfter >= 0 {
				return err
			}
		}
	}
	return nil
}

// sourcesOf returns the sources in which to search for a record. Exports of one path share their run and seqs, so among those
// the record's time decides.
func (l *Log) sourcesOf(ctx context.Context, ref Ref) []source.Source {
	mayBeExport := func(s source.Source) bool { return s.Describe().MayBeExport() }
	external := source.HasExternalRun(&jsonline.Trailer{App: []byte(ExternalApp), Run: []byte(ref.Run)})
	if len(l.sources) == 1 || !external || !slices.ContainsFunc(l.sources, mayBeExport) {
		return l.sources
	}
	for _, s := range l.sources {
		req := Request{Selection: Selection{Filter: filter.Filter{Run: ref.Run}}, Plan: source.Plan{Ref: ref}}
		found, ok := source.ReadFirst(ctx, s, req)
		if ok && found.Time.Equal(ref.Time) {
			return []source.Source{s}
		}
	}
	return l.sources
}

// AroundUnnumbered returns what [Log.Around] shows, for another program's record that lacks a run or seq. The candidates are the
// records of ref.Time, as far as accept allows; it may be nil. Among them it takes the last of the most severe.
func (l *Log) AroundUnnumbered(ctx context.Context, ref Ref, n int, accept func(line []byte) bool) ([]Result, error) {
	at := ref.Time.UTC().Format(jsonline.TimeLayout)
	var found []Result
	var foundLevel int8
	for _, s := range l.sources {
		var recent []Result // the current record, and up to n before it
		missingAfter := 0
		out := source.Sink{Skipped: new(source.SkipCounts), Show: func(f Result) error {
			if f.Line == nil {
				return nil
			}
			current := Result{Line: bytes.Clone(f.Line)}
			recent = append(recent[max(0, len(recent)-n):], current)
			head, _ := jsonline.ScanHead(f.Line)
			isCandidate := string(head.Time) == at && (accept == nil || accept(f.Line))
			if isCandidate && head.Level >= foundLevel {
				found = slices.Clone(recent)
				found[len(found)-1].Match = true
				foundLevel = head.Level
				missingAfter = n
			} else if missingAfter > 0 {
				found = append(found, current)
				missingAfter--
			}
			return nil
		}}
		if err := s.Read(ctx, Request{Selection: Selection{Filter: filter.Filter{Run: ref.Run}}}, out); err != nil {
			return nil, err
		}
	}
	return found, nil
}

package reader

import (
	"context"
	"errors"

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
	for _, guess := range []bool{true, false} {
		for _, s := range l.sources {
			err := s.Read(ctx, Request{Filter: filter.Filter{Run: ref.Run}, ContextRecords: n, Ref: ref, UseEstimate: guess}, out)
			if errors.Is(err, source.ErrStop) {
				return nil
			} else if err != nil || shownAfter >= 0 {
				return err
			}
		}
	}
	return nil
}

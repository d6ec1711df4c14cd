package reader

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// A Ref identifies one record.
type Ref struct {
	Time time.Time // a hint for where to search first
	Run  string
	Seq  uint64
}

// contextScanBytes is how many bytes of the log are searched for context on each side of a record.
const contextScanBytes = 64 << 20

// Around calls show for one record, and for up to n records of its run before and after it in the same directory.
func (l *Log) Around(ctx context.Context, ref Ref, n int, show func(Result) error) error {
	shownAfter := -1
	out := resultSink{skipped: new(skipCounts), show: func(f Result) error {
		if f.Notice != "" {
			return nil
		}
		if f.Match || shownAfter >= 0 {
			shownAfter++
		}
		if err := show(f); err != nil || shownAfter < n {
			return err
		}
		return errStop
	}}
	for _, guess := range []bool{true, false} {
		for _, s := range l.sources {
			err := s.walk(ctx, Request{Filter: filter.Filter{Run: ref.Run}, ContextRecords: n, ref: ref, useEstimate: guess}, out)
			if errors.Is(err, errStop) {
				return nil
			} else if err != nil || shownAfter >= 0 {
				return err
			}
		}
	}
	return nil
}

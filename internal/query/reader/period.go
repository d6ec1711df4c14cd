package reader

import (
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// ExplainPeriod is for an empty answer. It returns a note if the filter's time range misses the log, and else "". It looks at
// the first and the last record only, so that an empty --since stays as fast as the time index makes it.
func (l *Log) ExplainPeriod(ctx context.Context, f filter.Filter) string {
	if f.Period() == nil {
		return ""
	}
	var times []time.Time
	for _, s := range l.sources {
		for _, req := range []Request{{}, {Last: 1}} {
			if t, ok := s.firstTime(ctx, req); ok {
				times = append(times, t)
			}
		}
	}
	if times == nil {
		return ""
	}
	return f.Period().MissNote(slices.MinFunc(times, time.Time.Compare), slices.MaxFunc(times, time.Time.Compare))
}

// firstTime returns that of the first record that a request finds. A log that cannot be read again has none.
func (s Source) firstTime(ctx context.Context, req Request) (t time.Time, ok bool) {
	_ = s.walk(ctx, req, output{skipped: new(skipped), oneProcessor: true, show: func(f Found) error {
		r, err := record.Parse(f.Line)
		if err != nil {
			return nil
		}
		t, ok = r.Time, true
		return errEnough
	}})
	return t, ok
}

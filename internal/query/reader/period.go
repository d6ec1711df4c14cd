package reader

import (
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// ExplainPeriod explains an empty result. It returns a note if the filter's time range lies outside the log's, and otherwise
// "". It reads only the first and last record, so that an empty --since stays as fast as the time index makes it.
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

// firstTime returns the time of the first record that a request finds. ok is false if there is none, or if the source cannot
// be read again.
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

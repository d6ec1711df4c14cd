package reader

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// Caveats returns the reasons why the files hold only part of what was logged: a handler's filter, changed handlers, a
// truncated file, a file with an unrecognized name, or records stuck in buffer files. It may wait briefly to distinguish
// stuck records from those in transit.
func (l *Log) Caveats() (notes []string) {
	for _, s := range l.sources {
		if s.foreign {
			continue
		}
		for _, note := range []string{s.copyNote, s.PartialNote(), s.UnrecognizedNote(l.sources...), s.TruncatedNote(), s.UndeliveredNote()} {
			if note != "" && !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}

// PartialNote returns a note on the records of the directory that the source never received. It returns "" if the source received
// all of them, or if the user named the file.
func (s Source) PartialNote() string {
	if lacks := s.Handler.DescribeOmissions(); lacks != "" && !s.explicit {
		return fmt.Sprintf("this is only part of the log in %s: %s", s.Dir, lacks)
	}
	return ""
}

// stuckAfter is how long a buffer may release nothing, while a collector runs, before its records count as stuck.
const stuckAfter = 400 * time.Millisecond

// UndeliveredNote returns a note on how many records are stuck in the directory's buffer files, or "" if none are.
func (s Source) UndeliveredNote() string {
	held := undelivered.CountInDir(s.Dir, stuckAfter)
	if held == 0 {
		return ""
	}
	return fmt.Sprintf("up to %d records are not in the log yet: they stay in buffer files until the master of %s runs again", held, s.Dir)
}

// ExplainPeriod explains an empty result. It returns a note if the filter's time range lies outside the log's, and otherwise
// "". It reads only the first and last record, so that an empty --since stays as fast as the time index makes it.
func (l *Log) ExplainPeriod(ctx context.Context, f filter.Filter) string {
	if f.Period() == nil {
		return ""
	}
	var times []time.Time
	for _, s := range l.sources {
		for _, req := range []Request{{}, {Last: 1}} {
			if t, ok := s.readFirstTime(ctx, req); ok {
				times = append(times, t)
			}
		}
	}
	if times == nil {
		return ""
	}
	return f.Period().OutOfRangeNote(slices.MinFunc(times, time.Time.Compare), slices.MaxFunc(times, time.Time.Compare))
}

// readFirstTime returns the time of the first record that a request finds. ok is false if there is none, or if the source cannot
// be read again.
func (s Source) readFirstTime(ctx context.Context, req Request) (t time.Time, ok bool) {
	_ = s.walk(ctx, req, resultSink{skipped: new(skipCounts), serial: true, show: func(f Result) error {
		r, err := record.Parse(f.Line)
		if err != nil {
			return nil
		}
		t, ok = r.Time, true
		return errStop
	}})
	return t, ok
}

package reader

import (
	"context"
	"errors"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// ResolveHints reads the log until hints has found all its fields, and returns notes on those that it did not find.
func (l *Log) ResolveHints(ctx context.Context, hints *filter.Hints) ([]string, error) {
	if !l.AllExternal() {
		hints.MarkJobFieldPresent()
	}
	search := hintSearch{Hints: hints, add: func(line []byte) error {
		hints.Add(line)
		return nil
	}}
	err := search.run(ctx, l)
	if errors.Is(err, errReadOnce) {
		return nil, l.Err()
	} else if err != nil {
		return nil, err
	}
	return hints.Notes(), l.Err()
}

// A hintSearch reads the records that hints need.
type hintSearch struct {
	*filter.Hints
	add      func(line []byte) error // must add the line to Hints
	progress func(done, total int64) // may be nil
}

func (h hintSearch) run(ctx context.Context, l *Log) error {
	err := h.feed(ctx, l.local(), filter.Filter{}, func() bool { return h.Done() || h.CanNarrow() })
	if err == nil && h.CanNarrow() {
		err = h.feed(ctx, l.local(), h.StartNarrowedPass(), h.OnlyAbsentFieldsRemain)
	}
	for _, s := range l.sources {
		if err == nil && s.isRemote() && !h.Done() {
			err = s.fetchHints(ctx, h.Hints, h.add)
		}
	}
	return err
}

func (h hintSearch) feed(ctx context.Context, l *Log, f filter.Filter, enough func() bool) error {
	if enough() {
		return nil
	}
	req := Request{Filter: f, Unordered: true, Progress: h.progress, skipValidation: true}
	err := l.walk(ctx, req, resultSink{skipped: new(skipCounts), show: func(f Result) error {
		if f.Notice != "" {
			return nil
		}
		if err := h.add(f.Line); err != nil || !enough() {
			return err
		}
		return errStop
	}})
	if errors.Is(err, errStop) || errors.Is(err, ErrNoLog) {
		return nil
	}
	return err
}

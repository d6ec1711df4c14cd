package reader

import (
	"context"
	"errors"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/hintsearch"
	"github.com/logbraid/logbraid/internal/query/source"
)

// ResolveHints reads the log until hints has found all its fields, and returns notes on those that it did not find.
func (l *Log) ResolveHints(ctx context.Context, hints *filter.Hints) ([]string, error) {
	if !l.AllExternal() {
		hints.MarkJobFieldPresent()
	}
	search := hintsearch.Search{Hints: hints, OnRecord: func(line []byte) error {
		hints.Add(line)
		return nil
	}}
	err := search.Run(ctx, l.sources)
	if errors.Is(err, source.ErrReadOnce) {
		return nil, l.Err()
	} else if err != nil {
		return nil, err
	}
	return hints.Notes(), l.Err()
}

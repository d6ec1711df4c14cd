package consumer

import (
	"context"
	"errors"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// mergeAhead is how many records a merge may be ahead of the loop.
const mergeAhead = 64

// A mergedRead reads several logs as one. No cursor describes a position in a merge, so it cannot be reopened for each loop:
// it runs once, on a goroutine that outlasts the loops.
type mergedRead struct {
	results chan mergedResult
	err     error // set before results is closed
}

type mergedResult struct {
	rec record.Record
	gap error
}

// startMerge passes the reader's state to a goroutine, which ends with the log or at Close.
func (d *dirReader) startMerge(log *reader.Log) (*mergedRead, error) {
	if d.checkpoint.Cursor.HeadHash != 0 {
		return nil, errors.New("cannot resume: the page served one log, and now serves several")
	}
	m := &mergedRead{results: make(chan mergedResult, mergeAhead)}
	go func() {
		defer close(m.results)
		m.err = d.readLog(d.closeCtx, log, func(rec record.Record, gap error) error {
			select {
			case m.results <- mergedResult{rec, gap}:
				return nil
			case <-d.closeCtx.Done():
				return errStopped
			}
		})
	}()
	return m, nil
}

// deliver runs one loop.
func (m *mergedRead) deliver(ctx context.Context, out deliverFunc) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case next, ok := <-m.results:
			if !ok {
				return m.err
			}
			if err := out(next.rec, next.gap); err != nil {
				return err
			}
		}
	}
}

package consumer

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/query/readahead"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxPendingSteps is how many lines of a directory the loop may be ahead of its receiver.
const maxPendingSteps = 1 << 15

// An ackedProgress trails the progress of a directory's loop: it takes each step once the receiver has acknowledged
// everything that was yielded up to that step. checkpoint.mu guards it.
type ackedProgress struct {
	progress
	window  *readahead.Window
	pending []pendingStep
}

type pendingStep struct {
	checkpointStep
	lastGapLine uint64
	sent        uint64 // the window's count at this step
}

func newAckedProgress(from progress, window *readahead.Window) *ackedProgress {
	a := &ackedProgress{progress: from, window: window}
	a.Runs = map[string]*runProgress{}
	a.last = nil
	for run, r := range from.Runs {
		a.Runs[run] = new(*r)
	}
	return a
}

// add queues a step, and reports whether the loop must wait for the receiver.
func (a *ackedProgress) add(step checkpointStep, lastGapLine uint64) (full bool) {
	a.pending = append(a.pending, pendingStep{step, lastGapLine, a.window.Sent()})
	if len(a.pending) >= maxPendingSteps {
		a.catchUp()
	}
	return len(a.pending) >= maxPendingSteps
}

// catchUp takes the steps that are acknowledged.
func (a *ackedProgress) catchUp() {
	n := 0
	acked := a.window.Acked()
	for ; n < len(a.pending) && a.pending[n].sent <= acked; n++ {
		a.LastGapLine = a.pending[n].lastGapLine
		a.apply(a.pending[n].checkpointStep)
	}
	a.pending = slices.Delete(a.pending, 0, n)
}

// yieldAhead is yieldCurrent for a stream with a window. The source finishes a message when the next item is asked for,
// so this waits for the receiver first. If that stops within the item, a durable consumer commits up to there.
func (c *Consumer) yieldAhead(ctx context.Context, yield func(record.Record, error) bool) bool {
	if c.window.Wait() > 0 { // for an item that is a gap
		return false
	}
	progress := &c.stream.itemProgress
	progress.markHandled(c.current.position())
	more := c.yieldCurrent(ctx, func(rec record.Record, err error) bool {
		progress.addSent(c.current.position())
		return yield(rec, err)
	})
	unhandled := c.window.Wait()
	if more && unhandled == 0 {
		return true
	}
	if s := c.stream; s.cfg.Durable != "" {
		ctx, cancel := s.withTimeout(s.ctx, requestTimeout)
		defer cancel()
		if err := s.commit(ctx, progress.beforeLast(unhandled)); err != nil {
			s.cfg.Diagnostics.Warn("checkpoint not saved; records will be repeated", "error", err)
		}
	}
	return false
}

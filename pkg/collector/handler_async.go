package collector

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/pkg/record"
)

// An asyncHandler is a handler that may be slow: a console or a user handler. It delivers from its own goroutine, and the
// writer waits only for the console of a log without a file. Records that do not fit in its queue are skipped and counted, and the
// count is passed to the destination at the position of the gap.
type asyncHandler struct {
	index          int                        // of the handler, in commitGroup.handlerBatches
	maxQueuedBytes int                        // bytes that may wait
	maxRecords     int                        // in one call of deliver; 0: no limit
	isUserHandler  bool                       // is a UserHandler
	render         renderer                   // nil: lines are passed unchanged
	accepts        func(record.Identity) bool // nil: all runs
	skipsShown     bool                       // is text on standard error, where a diagnostic can stand for a record
	errorCount     atomic.Uint64              // of the destination, and of the format
	// deliver receives the records of a batch, and the number skipped after them. Either may be empty. Only the handler's
	// goroutine calls it.
	deliver func(data []byte, records, skipped int)
	finish  func() // is that goroutine's last call; may be nil
	// Of a user handler. They do not wait for deliver, which may be blocked, and only their first call has an effect.
	onSkip, reportSkipped func()

	done      chan struct{} // closed when the goroutine has ended
	finishErr error         // finish may set it; read it after done

	mu            sync.Mutex
	changed       sync.Cond // queue or queuedBytes has changed, or closed is set
	queue         []handlerBatch
	queuedBytes   int // of what waits or is being delivered
	queuedRecords int // likewise
	closed        bool
	isCutOff      bool // close has stopped waiting; queuedRecords count as skipped
	counts        HandlerStats
}

func (h *asyncHandler) start() *asyncHandler {
	if h.render == nil {
		h.render = renderAsIs
	}
	h.changed.L, h.done = &h.mu, make(chan struct{})
	go h.run()
	return h
}

func renderAsIs(dst, line []byte) []byte { return append(append(dst, line...), '\n') }

// wake triggers a call of deliver, with no records if none are waiting.
func (h *asyncHandler) wake() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.queue = append(h.queue, handlerBatch{})
	h.changed.Broadcast()
}

// add renders only as much as there is room for, so that a console that is behind costs nothing.
func (h *asyncHandler) add(g *commitGroup, lines []byte, _ int, from *runState) error {
	if h.skipsShown && g.routingShown {
		return nil
	}
	if h.accepts != nil && !h.accepts(from.id) {
		return nil
	}
	h.mu.Lock()
	free := h.maxQueuedBytes - h.queuedBytes
	h.mu.Unlock()
	p := &g.handlerBatches[h.index]
	for line := range Lines(lines).All() {
		before := len(p.data)
		if p.skipped == 0 && before < free {
			p.data = h.render(p.data, line)
			if len(p.data) <= free {
				p.recordCount++
				continue
			}
			p.data = p.data[:before]
		}
		p.skipped++
	}
	return nil
}

func (h *asyncHandler) onCommit(g *commitGroup) {
	p := g.handlerBatches[h.index]
	if p.recordCount == 0 && p.skipped == 0 {
		return
	}
	if h.isUserHandler && p.skipped > 0 {
		h.onSkip()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.counts.Skipped += uint64(p.skipped)
	if last := len(h.queue) - 1; p.recordCount == 0 && last >= 0 {
		h.queue[last].skipped += p.skipped
		return
	}
	h.queue = append(h.queue, p)
	h.queuedBytes += len(p.data)
	h.queuedRecords += p.recordCount
	h.changed.Broadcast()
}

// run is the handler's goroutine. The caller's code may end it with runtime.Goexit, as t.Fatal does; a new one then
// continues with the next batch.
func (h *asyncHandler) run() {
	drained := false
	defer func() {
		if drained {
			close(h.done)
		} else {
			go h.run()
		}
	}()
	for h.deliverNext() {
	}
	drained = true
	if h.finish != nil {
		h.finish()
	}
}

// deliverNext waits for a batch and delivers it. It returns false once the handler is closed and its queue is empty.
func (h *asyncHandler) deliverNext() bool {
	p, ok := h.take()
	if ok {
		defer h.countDelivered(p)
		h.deliver(p.data, p.recordCount, p.skipped)
	}
	return ok
}

// take waits for the first batch of the queue, and removes it, or its first maxRecords records.
func (h *asyncHandler) take() (p handlerBatch, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for len(h.queue) == 0 {
		if h.closed {
			return p, false
		}
		h.changed.Wait()
	}
	p = h.queue[0]
	if h.maxRecords == 0 || p.recordCount <= h.maxRecords {
		h.queue[0] = handlerBatch{}
		h.queue = h.queue[1:]
		return p, true
	}
	end := 0
	for range h.maxRecords {
		end += bytes.IndexByte(p.data[end:], '\n') + 1
	}
	h.queue[0].data = p.data[end:]
	h.queue[0].recordCount -= h.maxRecords
	return handlerBatch{data: p.data[:end:end], recordCount: h.maxRecords}, true
}

func (h *asyncHandler) countDelivered(p handlerBatch) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isCutOff {
		h.counts.Skipped -= uint64(p.recordCount)
	}
	h.queuedBytes -= len(p.data)
	h.queuedRecords -= p.recordCount
	h.counts.Records += uint64(p.recordCount)
	h.counts.Bytes += uint64(len(p.data))
	h.changed.Broadcast()
}

// awaitIdle returns when nothing waits, or ctx ends. It returns the number of records that are not delivered yet.
func (h *asyncHandler) awaitIdle(ctx context.Context) (pending int) {
	defer context.AfterFunc(ctx, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.changed.Broadcast()
	})()
	h.mu.Lock()
	defer h.mu.Unlock()
	for h.queuedRecords > 0 && ctx.Err() == nil {
		h.changed.Wait()
	}
	return h.queuedRecords
}

func (h *asyncHandler) stats() HandlerStats {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.counts
	s.Errors = h.errorCount.Load()
	return s
}

// close waits until everything queued is delivered, or ctx ends. A call that is blocked in deliver cannot be interrupted, and
// stays blocked.
func (h *asyncHandler) close(ctx context.Context) error {
	if h.isUserHandler {
		h.reportSkipped() // an aborted writer has not called it
	}
	h.endInput()
	if !h.awaitDone(ctx) {
		if !h.isUserHandler {
			return ctx.Err()
		}
		switch left := h.cutOff(); {
		case left > 1 && h.maxRecords == 0:
			return fmt.Errorf("up to %d of its records %s not handled (see UserHandler.MaxRecords): %w",
				left, english.Plural(left, "is", "are"), ctx.Err())
		case left > 0:
			return fmt.Errorf("up to %d of its records %s not handled: %w", left, english.Plural(left, "is", "are"), ctx.Err())
		case h.finish != nil: // it might block
			return ctx.Err()
		}
		return nil
	}
	return h.finishErr
}

// endInput makes the goroutine finish once the queue is empty.
func (h *asyncHandler) endInput() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	h.changed.Broadcast()
}

// awaitDone waits until the goroutine or ctx ends, and reports whether the goroutine has.
func (h *asyncHandler) awaitDone(ctx context.Context) bool {
	select {
	case <-h.done:
	case <-ctx.Done():
	}
	select {
	case <-h.done:
		return true
	default:
		return false
	}
}

// cutOff counts the queued records as skipped, with the ones of a call that has not returned, and returns their number.
// The handler continues for as long as the process lives.
func (h *asyncHandler) cutOff() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.counts.Skipped += uint64(h.queuedRecords)
	h.isCutOff = true
	return h.queuedRecords
}

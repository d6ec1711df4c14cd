package collector

import (
	"context"
	"io"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/pkg/record"
)

// An asyncHandler is a handler that may be slow: a console or a user handler. It delivers from its own goroutine, and the
// writer never waits for it. Records that do not fit in its queue are skipped and counted, and the count is passed to the
// destination at the position of the gap.
type asyncHandler struct {
	index          int                        // of the handler, in commitGroup.handlerBatches
	maxQueuedBytes int                        // bytes that may wait
	isUserHandler  bool                       // is a UserHandler
	closer         io.Closer                  // of the destination; nil: none
	render         renderer                   // nil: lines are passed unchanged
	accepts        func(record.Identity) bool // nil: all runs
	errorCount     atomic.Uint64              // of the destination, and of the format
	// deliver receives the records of a batch, and the number skipped after them. Either may be empty. Only the handler's
	// goroutine calls it.
	deliver func(data []byte, records, skipped int)
	finish  func() // is that goroutine's last call; may be nil
	// Of a user handler. They do not wait for deliver, which may be blocked, and only their first call has an effect.
	onSkip, reportSkipped func()

	done chan struct{} // closed when the goroutine has ended

	mu          sync.Mutex
	changed     sync.Cond // waiting or bytes has changed, or closed is set
	queue       []handlerBatch
	queuedBytes int // of what waits or is being delivered
	closed      bool
	counts      HandlerStats
}

func (o *asyncHandler) start() *asyncHandler {
	if o.render == nil {
		o.render = renderAsIs
	}
	o.changed.L, o.done = &o.mu, make(chan struct{})
	go o.run()
	return o
}

func renderAsIs(dst, line []byte) []byte { return append(append(dst, line...), '\n') }

// wake triggers a call of deliver, with no records if none are waiting.
func (o *asyncHandler) wake() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queue = append(o.queue, handlerBatch{})
	o.changed.Broadcast()
}

// add renders only as much as there is room for, so that a console that is behind costs nothing.
func (o *asyncHandler) add(g *commitGroup, lines []byte, _ int, from *runState) error {
	if o.accepts != nil && !o.accepts(from.id) {
		return nil
	}
	o.mu.Lock()
	free := o.maxQueuedBytes - o.queuedBytes
	o.mu.Unlock()
	p := &g.handlerBatches[o.index]
	for line := range Lines(lines).All() {
		before := len(p.data)
		if p.skipped == 0 && before < free {
			p.data = o.render(p.data, line)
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

func (o *asyncHandler) onCommit(g *commitGroup) {
	p := g.handlerBatches[o.index]
	if p.recordCount == 0 && p.skipped == 0 {
		return
	}
	if o.isUserHandler && p.skipped > 0 {
		o.onSkip()
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.counts.Skipped += uint64(p.skipped)
	if last := len(o.queue) - 1; p.recordCount == 0 && last >= 0 {
		o.queue[last].skipped += p.skipped
		return
	}
	o.queue = append(o.queue, p)
	o.queuedBytes += len(p.data)
	o.changed.Broadcast()
}

func (o *asyncHandler) run() {
	defer close(o.done)
	if o.finish != nil {
		defer o.finish()
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for {
		for len(o.queue) == 0 {
			if o.closed {
				return
			}
			o.changed.Wait()
		}
		p := o.queue[0]
		o.queue[0] = handlerBatch{}
		o.queue = o.queue[1:]
		o.mu.Unlock()
		o.deliver(p.data, p.recordCount, p.skipped)
		o.mu.Lock()
		o.queuedBytes -= len(p.data)
		o.counts.Records += uint64(p.recordCount)
		o.counts.Bytes += uint64(len(p.data))
		o.changed.Broadcast()
	}
}

// awaitIdle returns when nothing waits, or ctx ends.
func (o *asyncHandler) awaitIdle(ctx context.Context) {
	defer context.AfterFunc(ctx, func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.changed.Broadcast()
	})()
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.queuedBytes > 0 && ctx.Err() == nil {
		o.changed.Wait()
	}
}

func (o *asyncHandler) stats() HandlerStats {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.counts
	s.Errors = o.errorCount.Load()
	return s
}

// close waits until everything queued is delivered, or ctx ends. A call that is blocked in deliver cannot be interrupted, and
// stays blocked.
func (o *asyncHandler) close(ctx context.Context) error {
	if o.isUserHandler {
		o.reportSkipped() // an aborted writer has not called it
	}
	o.mu.Lock()
	o.closed = true
	o.changed.Broadcast()
	o.mu.Unlock()
	select {
	case <-o.done:
		if o.closer != nil {
			return catchPanic(nil, o.closer.Close)
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Package readahead lets a loop over a consumer's records run ahead of the process that handles them. The consumer's
// checkpoint then follows that process's acknowledgements instead of the loop.
//
// The [Window] reaches consumer.Start in its context, so that it is no part of the public API.
package readahead

import (
	"context"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/wakeup"
)

// A Window counts the records and gaps that were sent to a receiver, and those that it has acknowledged. It serves one
// loop, which calls Send for each value that it gets, and Wait before it closes the consumer. Ack, Acked and End may be
// called from any goroutine.
type Window struct {
	flush func()
	sent  uint64
	acked atomic.Uint64
	ended atomic.Bool
	wake  chan struct{} // holds a token when acked or ended may have changed
}

// New returns an empty window. flush passes on to the receiver what is still buffered.
func New(flush func()) *Window {
	return &Window{flush: flush, wake: make(chan struct{}, 1)}
}

// Send counts a value as sent.
func (w *Window) Send() { w.sent++ }

// Sent returns how many values were sent.
func (w *Window) Sent() uint64 { return w.sent }

// Acked returns how many values the receiver has handled.
func (w *Window) Acked() uint64 { return w.acked.Load() }

// Ack counts the next n values as handled.
func (w *Window) Ack(n int) {
	w.acked.Add(uint64(n))
	wakeup.Send(w.wake)
}

// End records that the receiver has stopped.
func (w *Window) End() {
	w.ended.Store(true)
	wakeup.Send(w.wake)
}

// Wait waits until the receiver has handled everything or has stopped. It returns how many values are not handled.
func (w *Window) Wait() (unhandled int) {
	w.flush()
	for w.Acked() < w.sent && !w.ended.Load() {
		<-w.wake
	}
	return int(w.sent - min(w.sent, w.Acked()))
}

type contextKey struct{}

// NewContext returns a context that carries w.
func NewContext(ctx context.Context, w *Window) context.Context {
	return context.WithValue(ctx, contextKey{}, w)
}

// FromContext returns the context's window, or nil.
func FromContext(ctx context.Context) *Window {
	w, _ := ctx.Value(contextKey{}).(*Window)
	return w
}

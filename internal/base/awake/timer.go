package awake

import (
	"context"
	"errors"
	"sync"
	"time"
)

// AfterFunc is like [time.AfterFunc], with a [Countdown]. stop does not wait for a call of f that is under way.
func AfterFunc(d time.Duration, f func()) (stop func()) {
	t := &timer{countdown: NewCountdown(d), expire: f}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.nextCheck = time.AfterFunc(t.countdown.Next(), t.check)
	return t.stop
}

type timer struct {
	expire func()

	mu        sync.Mutex
	countdown Countdown
	nextCheck *time.Timer
	stopped   bool
}

func (t *timer) check() {
	t.mu.Lock()
	next := t.countdown.Next()
	running := !t.stopped
	if running && next > 0 {
		t.nextCheck.Reset(next)
	}
	t.mu.Unlock()
	if running && next == 0 {
		t.expire()
	}
}

func (t *timer) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped = true
	t.nextCheck.Stop()
}

// WithTimeout is like [context.WithTimeout], with a [Countdown]. The context ends with [context.DeadlineExceeded], but its
// Deadline is the parent's, since the time of that is not known in advance. Mind callees that look at the deadline: without one,
// nats.go adds a timeout of its own, and so does the Close of a publisher or master.
func WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, expire, cancel := WithExpiry(parent)
	if d <= 0 {
		expire()
		return ctx, cancel
	}
	stop := AfterFunc(d, expire)
	return ctx, func() {
		stop()
		cancel()
	}
}

// WithExpiry is like [context.WithCancel], for a caller that decides itself when the time is up. expire ends the context
// with [context.DeadlineExceeded], which package context can do only at a time that is known in advance.
func WithExpiry(parent context.Context) (ctx context.Context, expire func(), cancel context.CancelFunc) {
	ended, end := context.WithCancelCause(parent)
	expire = func() { end(errExpired) }
	cancel = func() { end(nil) }
	return &timeoutContext{Context: parent, ended: ended}, expire, cancel
}

// A timeoutContext embeds its parent rather than ended, whose children would inherit context.Canceled past the Err method.
type timeoutContext struct {
	context.Context
	ended context.Context
}

func (c *timeoutContext) Done() <-chan struct{} { return c.ended.Done() }

func (c *timeoutContext) Err() error {
	err := c.ended.Err()
	if err != nil && context.Cause(c.ended) == errExpired {
		return context.DeadlineExceeded
	}
	return err
}

// errExpired is the cause with which an expired context ends. Callers never see it.
var errExpired = errors.New("the time is up")

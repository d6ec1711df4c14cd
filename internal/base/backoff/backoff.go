// Package backoff paces retries: exponential delays between them, and a timeout that expires only when progress stops.
package backoff

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
)

// A Backoff doubles its delay from First up to Max. It is not safe for concurrent use.
type Backoff struct {
	First, Max time.Duration
	last       time.Duration
}

// Next returns the next delay.
func (b *Backoff) Next() time.Duration {
	b.last = min(max(2*b.last, b.First), b.Max)
	return b.last
}

// NextJittered returns Next plus up to 50% of random jitter, so that many clients do not retry at the same time.
func (b *Backoff) NextJittered() time.Duration {
	pause := b.Next()
	return pause + rand.N(pause/2+1)
}

// Reset makes the next delay First again. Call it after a success.
func (b *Backoff) Reset() { b.last = 0 }

// Wait sleeps for d. It returns false, at once, if ctx ends.
func Wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// WithStallTimeout returns a context that is canceled, with a [StallError] cause, when count stops changing. It polls count from
// another goroutine at intervals of timeout, so cancellation takes one to two intervals after the last change. A pause of
// this process does not count.
func WithStallTimeout(ctx context.Context, timeout time.Duration, count func() uint64) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for before := count(); ; {
			interval, release := awake.WithTimeout(ctx, timeout)
			<-interval.Done()
			release()
			if ctx.Err() != nil {
				return
			}
			now := count()
			if now == before {
				cancel(StallError(timeout))
			}
			before = now
		}
	}()
	return ctx, func() { cancel(nil) }
}

// StallError is the error for a wait that made no progress for this duration. It matches context.DeadlineExceeded.
type StallError time.Duration

func (s StallError) Error() string { return "no progress for " + time.Duration(s).String() }

// Is makes errors.Is(err, context.DeadlineExceeded) true.
func (s StallError) Is(target error) bool { return target == context.DeadlineExceeded }

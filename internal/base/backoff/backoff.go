// Package backoff computes exponential delays between retries.
package backoff

import (
	"context"
	"math/rand/v2"
	"time"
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

// Jittered returns Next plus up to 50% of random jitter, so that many clients do not retry at the same time.
func (b *Backoff) Jittered() time.Duration {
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

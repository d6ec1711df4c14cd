// Package backoff is the pause between the attempts of something that fails.
package backoff

import (
	"math/rand/v2"
	"time"
)

// A Backoff doubles a pause from First to Max. One goroutine uses it.
type Backoff struct {
	First, Max time.Duration
	last       time.Duration
}

// Next returns the next pause.
func (b *Backoff) Next() time.Duration {
	b.last = min(max(2*b.last, b.First), b.Max)
	return b.last
}

// Jittered is Next and up to half as much again, so that many clients do not return together.
func (b *Backoff) Jittered() time.Duration {
	pause := b.Next()
	return pause + rand.N(pause/2+1)
}

// Reset follows a success: the next pause is First.
func (b *Backoff) Reset() { b.last = 0 }

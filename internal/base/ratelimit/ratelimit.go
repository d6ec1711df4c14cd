// Package ratelimit limits how often a warning is logged or a log call waits. With golang.org/x/time/rate every worker would
// link another module.
package ratelimit

import "time"

// A Limiter is a token bucket. The zero value is full. Every call on one Limiter must give the same rate. It is not safe for
// concurrent use.
type Limiter struct {
	fullAt time.Time // when all tokens are restored
}

// Allow reports true at most once in an interval.
func (l *Limiter) Allow(interval time.Duration) bool { return l.AllowBurst(time.Now(), interval, 1) }

// AllowBurst takes a token, or reports false if there is none. The bucket holds burst tokens, and gains one in each interval.
func (l *Limiter) AllowBurst(now time.Time, interval time.Duration, burst int) bool {
	debt := max(l.fullAt.Sub(now), 0) + interval
	if debt > time.Duration(burst)*interval {
		return false
	}
	l.fullAt = now.Add(debt)
	return true
}

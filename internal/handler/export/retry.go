package export

import (
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"
)

// maxRetryAfter bounds what a receiver may ask for: one wrong header must not stop an export for days.
const maxRetryAfter = 10 * time.Minute

// A Backoff doubles the wait after each failure, from First to Max.
type Backoff struct {
	First, Max time.Duration
	last       time.Duration
}

// Next returns the wait after a failure: a random time in the upper half of the interval, so that many senders do not return
// together, and no less than the receiver has asked for.
func (b *Backoff) Next(err error) time.Duration {
	b.last = min(max(2*b.last, b.First), b.Max)
	return max(b.last/2, RetryAfter(err)) + rand.N(b.last/2)
}

// Reset follows a success.
func (b *Backoff) Reset() { b.last = 0 }

// RetryAfter returns how long the receiver has asked to be left alone; 0 if it has not.
func RetryAfter(err error) time.Duration { return answerOf(err).RetryAfter }

// parseRetryAfter reads seconds or a date (RFC 9110, 10.2.3).
func parseRetryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseFloat(value, 64); err == nil && seconds > 0 {
		return time.Duration(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second))
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, min(time.Until(at), maxRetryAfter))
	}
	return 0
}

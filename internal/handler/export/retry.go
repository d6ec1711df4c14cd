package export

import (
	"net/http"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// maxRetryAfter bounds what a receiver may ask for: one wrong header must not stop an export for days.
const maxRetryAfter = 10 * time.Minute

// Pause returns the wait after a failure: the backoff's, and no less than the receiver has asked for.
func Pause(b *backoff.Backoff, err error) time.Duration { return max(b.Jittered(), RetryAfter(err)) }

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

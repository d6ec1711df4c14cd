package export

import (
	"net/http"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// maxRetryAfter caps Retry-After, so that one wrong header cannot stop an export for days.
const maxRetryAfter = 10 * time.Minute

// Pause returns the delay after a failure: the next backoff delay, or the receiver's Retry-After if that is longer.
func Pause(b *backoff.Backoff, err error) time.Duration { return max(b.Jittered(), RetryAfter(err)) }

// RetryAfter returns the delay that the receiver requested in err, or 0 if there is none.
func RetryAfter(err error) time.Duration { return answerOf(err).RetryAfter }

// parseRetryAfter parses a number of seconds or a date (RFC 9110, 10.2.3).
func parseRetryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseFloat(value, 64); err == nil && seconds > 0 {
		return time.Duration(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second))
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, min(time.Until(at), maxRetryAfter))
	}
	return 0
}

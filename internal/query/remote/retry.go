package remote

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// How long a reader retries after its last progress.
const (
	QuestionRetry               = 5 * time.Second // enough for a restart, and a dead page still fails soon
	FollowerRetry               = time.Minute     // the default
	Forever       time.Duration = math.MaxInt64
)

// An interruption is a failure that may pass by itself, unlike a refusal.
type interruption struct{ error }

func (i interruption) Unwrap() error { return i.error }

// IsInterruption reports whether a page was down or busy, stalled, or broke off.
func IsInterruption(err error) bool {
	_, ok := errors.AsType[interruption](err)
	return ok
}

type busy struct{ error }

func (b busy) Unwrap() error { return b.error }

// IsBusy reports whether a call exceeded the page's limit on readers, or a proxy's rate limit. The calls under way go on.
func IsBusy(err error) bool {
	_, ok := errors.AsType[busy](err)
	return ok
}

// A Retry paces the attempts to reach a page. It is not safe for concurrent use.
type Retry struct {
	For      time.Duration // from the first failure in a row
	Failures int           // in a row

	since   time.Time
	backoff backoff.Backoff
}

// Next counts a failure, and returns the delay before the next attempt, or false if the time is up.
func (r *Retry) Next() (delay time.Duration, ok bool) {
	if r.Failures == 0 {
		r.since = time.Now()
		r.backoff = backoff.Backoff{First: 10 * time.Millisecond, Max: time.Second}
	}
	r.Failures++
	left := r.For - time.Since(r.since)
	return min(r.backoff.NextJittered(), left), left > 0
}

// Reset records progress.
func (r *Retry) Reset() { r.Failures = 0 }

// Note tells the user that a failure is being retried.
func (r *Retry) Note(failure error) string {
	if r.For == Forever {
		return fmt.Sprintf("%v; retrying", failure)
	}
	return fmt.Sprintf("%v; retrying for %v", failure, r.For)
}

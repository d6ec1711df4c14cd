package alert

import (
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/handler/export"
)

const (
	groupWait     = 10 * time.Second // how long a new group is counted before it alerts
	minInterval   = time.Minute      // between two messages
	maxRetryDelay = 5 * time.Minute  // maximum delay between two attempts
)

// A schedule decides when a running Alerter sends its next message. Its phase follows from its times.
type schedule struct {
	sendAt         time.Time       // when to send the next message; zero if none is scheduled
	notBefore      time.Time       // minInterval after the last successful send
	throttledUntil time.Time       // the end of the webhook's Retry-After; Close, which ignores the other two, honors it
	backoff        backoff.Backoff // the delay after a failed send
}

func newSchedule() schedule {
	return schedule{backoff: backoff.Backoff{First: groupWait, Max: maxRetryDelay * 2 / 3}} // jitter adds up to half
}

type phase int

const (
	phaseIdle    phase = iota // no message is scheduled
	phaseWaiting              // a message is scheduled for later
	phaseDue                  // a message should be sent now
)

func (s *schedule) phaseAt(now time.Time) phase {
	switch {
	case s.sendAt.IsZero():
		return phaseIdle
	case now.Before(s.sendAt), now.Before(s.notBefore):
		return phaseWaiting
	}
	return phaseDue
}

type event int

const (
	groupsPending event = iota // a group must alert
	sendStarted                // the Alerter begins to compose a message, which may turn out empty
	sendSucceeded              // the target has accepted the message
	sendFailed                 // the target has refused the message, or timed out
)

// advance applies an event. sendErr is the error of sendFailed, and otherwise nil.
//
//	event          from  to       due
//	groupsPending  idle  waiting  after groupWait, but not within minInterval of the last success
//	sendStarted    due   idle
//	sendSucceeded  idle  idle
//	sendFailed     idle  waiting  after the backoff or the webhook's Retry-After, whichever is longer
//
// Time alone turns waiting into due. Close starts a send in any phase.
func (s *schedule) advance(e event, now time.Time, sendErr error) {
	switch e {
	case groupsPending:
		s.sendAt = now.Add(groupWait)
	case sendStarted:
		s.sendAt = time.Time{}
	case sendSucceeded:
		s.notBefore = now.Add(minInterval)
		s.backoff.Reset()
	case sendFailed:
		s.sendAt = now.Add(export.RetryDelay(&s.backoff, sendErr))
		s.throttledUntil = now.Add(export.RetryAfter(sendErr))
	}
}

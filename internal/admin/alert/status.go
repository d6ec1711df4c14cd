package alert

import (
	"sync"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// A Status tells whether the target takes messages.
type Status struct {
	FailingSince time.Time // of the first failed attempt since the last success; zero while the target works
	LastError    string    // of the last attempt, without the target's secrets; "" while the target works
	Sent         uint64    // messages that the target has accepted since Start
	Failed       uint64    // attempts that it has refused, or that timed out
}

// Failing reports whether the last attempt to send has failed.
func (s Status) Failing() bool { return !s.FailingSince.IsZero() }

// Status returns the target's status. It is safe for concurrent use, and does not wait for a send.
func (a *Alerter) Status() Status { return a.status.get() }

// The records about the target. Each period of failures gets one of each.
const (
	msgTargetFails = "alerts cannot be sent"
	msgTargetWorks = "alerts can be sent again"
)

// noteStatus takes the result of a send, and logs a change of the status.
func (a *Alerter) noteStatus(err error) {
	before := a.status.get()
	a.status.noteAttempt(err)
	if err != nil && !before.Failing() {
		a.logRecord(record.Warn, msgTargetFails, "error", err)
	} else if err == nil && before.Failing() {
		a.logRecord(record.Info, msgTargetWorks, "after", time.Since(before.FailingSince).Round(time.Second))
	}
}

// A sharedStatus is safe for concurrent use.
type sharedStatus struct {
	mu     sync.Mutex
	status Status
}

func (s *sharedStatus) get() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// noteAttempt takes the result of a send.
func (s *sharedStatus) noteAttempt(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.status = Status{Sent: s.status.Sent + 1, Failed: s.status.Failed}
		return
	}
	if !s.status.Failing() {
		s.status.FailingSince = time.Now()
	}
	s.status.LastError = err.Error()
	s.status.Failed++
}

package collector

import (
	"errors"
	"math/rand/v2"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/input/source"
)

// health tracks whether commits succeed. The writer updates it; any goroutine may read it.
//
// A stall begins with a failed commit. One successful commit does not end it: on a full disk a small group often fits where a
// large one does not. It ends when messages were written and nothing has failed for a while. So a stall is reported once, and
// the backoff keeps growing.
type health struct {
	stableAfter time.Duration // how long without a failure ends a stall

	mu        sync.Mutex
	lastCheck time.Time // the writer's last periodic check
	messages  int       // in the group that is being written
	foreign   int       // those of messages that will not be resent
	stalled   error     // why nothing can be committed; nil: all is well
	since     time.Time // when that began
	last      time.Time // when a commit failed last
	attempts  int       // that failed since
	waiting   bool      // messages are to be written before the stall is over
	failures  uint64    // since the start

	rejected struct { // the last run of which no batch can be accepted
		run, reason string
		at          time.Time
	}
}

// rejectingFor is how long a rejection keeps the collector unhealthy. A worker that is still there retries sooner.
const rejectingFor = 20 * time.Second

func (h *health) noteRejected(run, reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rejected.run, h.rejected.reason, h.rejected.at = run, reason, time.Now()
}

func (h *health) noteAccepted(run string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.rejected.run == run {
		h.rejected.reason = ""
	}
}

const (
	firstRetry  = 50 * time.Millisecond
	lastRetry   = 2 * time.Second
	stableAfter = 10 * time.Second // publishers retry after 5 s at most
)

func (h *health) markChecked() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastCheck = time.Now()
}

// writing notes what the next commit takes in.
func (h *health) writing(messages []source.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.messages, h.foreign = len(messages), source.CountForeign(messages)
}

// committed notes that the commit has succeeded.
func (h *health) committed() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting = h.waiting && h.messages == 0
	h.messages, h.foreign = 0, 0
}

// failed returns the delay before the next retry, and whether to report this failure: it begins a stall, or makes it permanent.
func (h *health) failed(err error) (delay time.Duration, first bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	first = h.stalled == nil
	if first {
		h.stalled, h.since, h.attempts = err, now, 0
	} else if errors.Is(err, filesystem.ErrTaken) && !errors.Is(h.stalled, filesystem.ErrTaken) {
		h.stalled, first = err, true // whatever the stall began with, only a person can end it now
	}
	h.last = now
	h.waiting = h.waiting || h.messages > 0
	delay = min(lastRetry, firstRetry<<min(h.attempts, 10))
	h.attempts++
	h.failures++
	return delay/2 + rand.N(delay/2), first
}

// recovered ends a stall that is over, and returns how long it lasted.
func (h *health) recovered() (lasted time.Duration, over bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stalled == nil || h.waiting || time.Since(h.last) < h.stableAfter {
		return 0, false
	}
	h.stalled = nil
	return h.last.Sub(h.since), true
}

// stall returns since when and why nothing can be committed; nil when all is well.
func (h *health) stall() (since time.Time, cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.since, h.stalled
}

func (h *health) unwritten() (messages, foreign int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.messages, h.foreign
}

func (h *health) stats(s *Stats) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s.Failures, s.Turned = h.failures, h.lastCheck
	if time.Since(h.rejected.at) < rejectingFor {
		s.Rejecting = h.rejected.reason
	}
	if h.stalled != nil {
		s.Stalled = h.stalled.Error()
	}
}

// isDiskFull reports whether err is a lack of space, inodes or quota.
func isDiskFull(err error) bool {
	if runtime.GOOS == "windows" {
		const handleDiskFull, diskFull = syscall.Errno(39), syscall.Errno(112)
		return errors.Is(err, handleDiskFull) || errors.Is(err, diskFull)
	}
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

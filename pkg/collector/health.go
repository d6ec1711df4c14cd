package collector

import (
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/input/source"
)

// health tracks whether commits succeed. The writer updates it; any goroutine may read it.
//
// A stall begins with a failed commit. One successful commit does not end it: on a full disk a small group often fits where a
// large one does not. It ends when messages were written and nothing has failed for a while. So a stall is reported once, and
// the backoff keeps growing.
//
// If the workers have given up, no message follows. Their silence proves nothing, so after a full disk a trial write takes the
// place of the messages.
type health struct {
	stableAfter time.Duration // how long without a failure ends a stall

	mu                      sync.Mutex
	lastCheck               time.Time // the writer's last periodic check
	pendingMessages         int       // in the group that is being written
	pendingNonRedeliverable int       // those of messages that will not be resent
	stallErr                error     // why nothing can be committed; nil: all is well
	stalledSince            time.Time // when that began
	lastFailure             time.Time // when a commit failed last
	attempts                int       // that failed since
	hasUnwritten            bool      // messages are to be written before the stall is over
	neededRoom              int64     // bytes that a trial write needs to stand in for them; 0: room was not the cause
	lastTrial               time.Time
	failures                uint64 // since the start

	lastRejection struct { // the last run of which no batch can be accepted
		run, reason string
		at          time.Time
	}
}

// rejectionTTL is how long a rejection keeps the collector unhealthy. A worker that is still there retries sooner.
const rejectionTTL = 20 * time.Second

func (h *health) recordRejection(run, reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastRejection.run, h.lastRejection.reason, h.lastRejection.at = run, reason, time.Now()
}

func (h *health) clearRejection(run string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lastRejection.run == run {
		h.lastRejection.reason = ""
	}
}

const (
	minRetryDelay = 50 * time.Millisecond
	maxRetryDelay = 2 * time.Second
	stableAfter   = 10 * time.Second // publishers retry after 5 s at most
)

func (h *health) markChecked() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastCheck = time.Now()
}

// beginCommit records the messages of the next commit.
func (h *health) beginCommit(messages []source.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pendingMessages, h.pendingNonRedeliverable = len(messages), source.CountNonRedeliverable(messages)
}

// onCommit records that the commit has succeeded.
func (h *health) onCommit(g *commitGroup) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if g.hasReceivedRecords || h.pendingMessages > 0 && h.neededRoom == 0 { // a heartbeat also fits on a full disk
		h.hasUnwritten = false
	}
	h.pendingMessages, h.pendingNonRedeliverable = 0, 0
}

// recordFailure returns the delay before the next retry, and whether to report this failure: it begins a stall, or makes it permanent.
func (h *health) recordFailure(err error) (delay time.Duration, first bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	first = h.stallErr == nil
	if first {
		h.stallErr, h.stalledSince, h.attempts = err, now, 0
	} else if errors.Is(err, filesystem.ErrTakenOver) && !errors.Is(h.stallErr, filesystem.ErrTakenOver) {
		h.stallErr, first = err, true // whatever the stall began with, only a person can end it now
	}
	h.lastFailure = now
	h.hasUnwritten = h.hasUnwritten || h.pendingMessages > 0
	delay = min(maxRetryDelay, minRetryDelay<<min(h.attempts, 10))
	h.attempts++
	h.failures++
	return delay/2 + rand.N(delay/2), first
}

// roomMargin is what a commit may need beyond its lines, for the journal and for partly used blocks.
const roomMargin = 256 << 10

// recordUnwritten records why the messages of a group were not committed, and how much room they need.
func (h *health) recordUnwritten(g *commitGroup, err error) {
	if len(g.messages) == 0 {
		return
	}
	size := int64(roomMargin)
	for i := range g.handlerBatches {
		size += int64(g.handlerBatches[i].fileBytes)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if filesystem.IsDiskFull(err) {
		h.neededRoom = max(h.neededRoom, size)
	} else {
		h.neededRoom = 0
	}
}

// beginTrial returns the size of a trial write, or 0 if none is due.
func (h *health) beginTrial() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.hasUnwritten || min(time.Since(h.lastFailure), time.Since(h.lastTrial)) < h.stableAfter {
		return 0
	}
	h.lastTrial = time.Now()
	return h.neededRoom
}

// onTrialWritten records that the trial write has succeeded.
func (h *health) onTrialWritten() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hasUnwritten = false
}

// endStallIfRecovered ends a stall that is over, and returns how long it lasted.
func (h *health) endStallIfRecovered() (lasted time.Duration, over bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stallErr == nil || h.hasUnwritten || time.Since(h.lastFailure) < h.stableAfter {
		return 0, false
	}
	h.stallErr = nil
	h.neededRoom = 0
	return h.lastFailure.Sub(h.stalledSince), true
}

// currentStall returns since when and why nothing can be committed; nil when all is well.
func (h *health) currentStall() (since time.Time, cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stalledSince, h.stallErr
}

func (h *health) pendingCounts() (messages, foreign int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.pendingMessages, h.pendingNonRedeliverable
}

func (h *health) fillStats(s *Stats) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s.Failures, s.Turned = h.failures, h.lastCheck
	if time.Since(h.lastRejection.at) < rejectionTTL {
		s.Rejecting = h.lastRejection.reason
	}
	if h.stallErr != nil {
		s.Stalled = h.stallErr.Error()
		if h.awaitsRecordLocked() {
			s.Stalled += "; this may be out of date: no record has arrived since, so log one to check"
		}
	}
}

// awaitsRecordLocked reports whether only a new record can show that a stall is over: no retry or trial write will.
func (h *health) awaitsRecordLocked() bool {
	return h.hasUnwritten && h.neededRoom == 0 && time.Since(h.lastFailure) >= h.stableAfter
}

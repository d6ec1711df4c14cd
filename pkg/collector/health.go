package collector

import (
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/input/source"
)

const (
	minRetryDelay = 50 * time.Millisecond
	maxRetryDelay = 2 * time.Second
	stableAfter   = 10 * time.Second // publishers retry after 5 s at most

	// rejectionTTL is how long a rejection keeps the collector unhealthy. A worker that is still there retries sooner.
	rejectionTTL = 20 * time.Second

	// roomMargin is what a commit may need beyond its lines, for the journal and for partly used blocks.
	roomMargin = 256 << 10
)

// Health returns nil if the collector can do its work, and otherwise the reason that "logbraid healthcheck" prints.
func (s Stats) Health() error {
	switch {
	case s.Stalled != "":
		return errors.New("cannot commit: " + s.Stalled)
	case s.ConnectionClosed != "":
		return errors.New("not connected to NATS until the collector is restarted: " + s.ConnectionClosed)
	case !s.Connected:
		return errors.New("not connected to NATS")
	case s.Stream != nil && s.Stream.Trouble != "":
		if s.Blocked != "" { // it may be the cause
			return errors.New("cannot read the stream: " + s.Stream.Trouble + "; " + s.Blocked)
		}
		return errors.New("cannot read the stream: " + s.Stream.Trouble)
	case s.Blocked != "":
		return errors.New(s.Blocked)
	case s.Rejecting != "":
		return errors.New("rejecting the records of " + text.Printable(s.Rejecting))
	}
	return nil
}

// A healthState is whether the writer is stalled, and what it takes to end the stall.
//
// One successful commit does not end a stall: on a full disk a small group often fits where a large one does not. So a stall
// is reported once, and its backoff keeps growing.
type healthState int

const (
	healthy       healthState = iota
	awaitingWrite             // stalled: messages could not be written, and no write has succeeded since
	awaitingQuiet             // stalled: it ends once nothing has failed for stableAfter
)

// A healthEvent is an input of healthState.next.
type healthEvent int

const (
	messagesFailed  healthEvent = iota // a failure while messages were waiting for their commit
	otherFailed                        // any other failure, such as in a periodic check of the directory
	writeSucceeded                     // messages were committed, or a trial write has succeeded
	quietPeriodOver                    // nothing has failed for stableAfter
)

// next returns the state after an event. A dash means no change.
//
//	event            in healthy     in awaitingWrite  in awaitingQuiet
//	messagesFailed   awaitingWrite  -                 awaitingWrite
//	otherFailed      awaitingQuiet  -                 -
//	writeSucceeded   -              awaitingQuiet     -
//	quietPeriodOver  -              -                 healthy
//
// Time alone does not end awaitingWrite: failures also stop when the workers have given up.
func (s healthState) next(event healthEvent) healthState {
	switch {
	case event == messagesFailed:
		return awaitingWrite
	case event == otherFailed && s == healthy:
		return awaitingQuiet
	case event == writeSucceeded && s == awaitingWrite:
		return awaitingQuiet
	case event == quietPeriodOver && s == awaitingQuiet:
		return healthy
	}
	return s
}

// health tracks whether commits succeed. The writer updates it; any goroutine may read it.
type health struct {
	stableAfter time.Duration // the quiet period that ends a stall, and the interval of trial writes

	mu    sync.Mutex
	state healthState

	// The current stall, or the last one.
	stallErr     error     // its cause; nil in the state healthy
	stalledSince time.Time // the time of its first failure
	lastFailure  time.Time // the time of its latest failure
	attempts     int       // the number of its failures, which sets the backoff
	fullDisk     *fullDisk // nil unless the last messages that failed in the current stall did so for lack of space

	pendingMessages         int // messages in the group that is being written, or that waits for a retry
	pendingNonRedeliverable int // how many of the pending messages will not be resent

	lastCheck     time.Time // when the writer last began a commit or a periodic check
	failures      uint64    // all failures since the start
	lastRejection rejectedRun
}

// A fullDisk schedules trial writes. They detect free space even if the workers have given up, and no message arrives.
type fullDisk struct {
	neededBytes int64     // the size of a trial write: what the largest failed group needs
	lastTrial   time.Time // when the last trial write began
}

// A rejectedRun is a run of which no batch can be accepted. It makes the collector unhealthy without a stall.
type rejectedRun struct {
	run    string    // the run's ID
	reason string    // why its batch was rejected; "" once the rejection is cleared
	at     time.Time // when its batch was rejected
}

// beginCommit records the messages of the next commit.
func (h *health) beginCommit(messages []source.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastCheck = time.Now() // on a slow disk, several commits may come between two periodic checks
	h.pendingMessages, h.pendingNonRedeliverable = len(messages), source.CountNonRedeliverable(messages)
}

// onCommit records that the commit has succeeded.
func (h *health) onCommit(g *commitGroup) {
	h.mu.Lock()
	defer h.mu.Unlock()
	// Heartbeats and duplicates also fit on a full disk, so there only new records count.
	anyMessageCounts := h.fullDisk == nil
	if g.hasReceivedRecords || (anyMessageCounts && h.pendingMessages > 0) {
		h.state = h.state.next(writeSucceeded)
	}
	h.pendingMessages, h.pendingNonRedeliverable = 0, 0
}

// recordUnwritten records whether a group's messages failed for lack of space, and how much they need. It does not change the
// state: the writer also calls recordFailure.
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
	switch {
	case !filesystem.IsDiskFull(err):
		h.fullDisk = nil
	case h.fullDisk == nil:
		h.fullDisk = &fullDisk{neededBytes: size}
	default:
		h.fullDisk.neededBytes = max(h.fullDisk.neededBytes, size)
	}
}

// recordFailure begins or prolongs a stall. It returns the delay before the next retry, and whether err has become the stall's
// cause, which the caller then reports.
func (h *health) recordFailure(err error) (delay time.Duration, isNewCause bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	switch {
	case h.state == healthy:
		h.stallErr = err
		h.stalledSince = now
		h.attempts = 0
		isNewCause = true
	case errors.Is(err, filesystem.ErrTakenOver) && !errors.Is(h.stallErr, filesystem.ErrTakenOver):
		h.stallErr = err // whatever the stall began with, only a person can end it now
		isNewCause = true
	}
	event := otherFailed
	if h.pendingMessages > 0 {
		event = messagesFailed
	}
	h.state = h.state.next(event)
	h.lastFailure = now
	delay = retryDelay(h.attempts)
	h.attempts++
	h.failures++
	return delay, isNewCause
}

// retryDelay returns an exponential backoff with jitter.
func retryDelay(earlierAttempts int) time.Duration {
	limit := min(maxRetryDelay, minRetryDelay<<min(earlierAttempts, 10))
	return limit/2 + rand.N(limit/2)
}

// isQuietLocked reports whether nothing has failed for stableAfter.
func (h *health) isQuietLocked() bool { return time.Since(h.lastFailure) >= h.stableAfter }

// beginTrial returns the size of a trial write, or 0 if none is due.
func (h *health) beginTrial() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.state != awaitingWrite || h.fullDisk == nil {
		return 0
	}
	if !h.isQuietLocked() || time.Since(h.fullDisk.lastTrial) < h.stableAfter {
		return 0
	}
	h.fullDisk.lastTrial = time.Now()
	return h.fullDisk.neededBytes
}

// onTrialWritten records that the trial write has succeeded.
func (h *health) onTrialWritten() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.state = h.state.next(writeSucceeded)
}

// endStallIfRecovered ends a stall that is over, and returns the time from its first failure to its last.
func (h *health) endStallIfRecovered() (lasted time.Duration, over bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.state == healthy || !h.isQuietLocked() {
		return 0, false
	}
	h.state = h.state.next(quietPeriodOver)
	if h.state != healthy {
		return 0, false
	}
	h.stallErr = nil
	h.fullDisk = nil
	return h.lastFailure.Sub(h.stalledSince), true
}

func (h *health) recordRejection(run, reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastRejection = rejectedRun{run: run, reason: reason, at: time.Now()}
}

func (h *health) clearRejection(run string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lastRejection.run == run {
		h.lastRejection.reason = ""
	}
}

func (h *health) markChecked() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastCheck = time.Now()
}

// currentStall returns since when and why nothing can be committed; nil when all is well.
func (h *health) currentStall() (since time.Time, cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stalledSince, h.stallErr
}

// isFailing reports whether writes still fail. A stall lasts longer, until nothing has failed for stableAfter.
func (h *health) isFailing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.state == awaitingWrite || time.Since(h.lastFailure) <= maxRetryDelay
}

func (h *health) pendingCounts() (messages, foreign int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.pendingMessages, h.pendingNonRedeliverable
}

func (h *health) fillStats(s *Stats) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s.Failures = h.failures
	s.Turned = h.lastCheck
	if time.Since(h.lastRejection.at) < rejectionTTL {
		s.Rejecting = h.lastRejection.reason
	}
	if h.state == healthy {
		return
	}
	s.Stalled = h.stallErr.Error()
	if h.awaitsRecordLocked() {
		s.Stalled += "; this may be out of date: no record has arrived since, so log one to check"
	}
}

// awaitsRecordLocked reports whether it takes a new message, such as a record or a heartbeat, to show that a stall is
// over: no retry or trial write will.
func (h *health) awaitsRecordLocked() bool {
	return h.state == awaitingWrite && h.fullDisk == nil && h.isQuietLocked()
}

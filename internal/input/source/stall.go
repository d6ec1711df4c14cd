package source

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// stallAfter is how long reading or purging may make no progress before the collector is unhealthy. It is longer than a
// cluster's leader election.
const stallAfter = 15 * time.Second

// leastRoom is the space that the longest record needs, with the default limit.
const leastRoom = 256 << 10

// stallDetector detects a stalled stream, whatever the cause. Owned by purgeLoop.
type stallDetector struct {
	at     Position  // the last committed position
	moved  time.Time // when that last changed, or there was no backlog
	purged time.Time // when a round of purging last succeeded
	first  uint64    // the first seq that is not purged
	freed  time.Time // when that last changed, or the stream had free space

	refusals refusals
}

// restart resets all timers.
func (s *stallDetector) restart() {
	now := time.Now()
	s.moved, s.purged, s.freed = now, now, now
	s.refusals.stop()
}

// checkProgress is called after each round of purging, with its result.
func (s *Stream) checkProgress(ctx context.Context, purging error) {
	s.mu.Lock()
	done, state, limit := s.done, s.info.State, s.info.Config.MaxBytes
	s.mu.Unlock()
	stall, now := &s.stall, time.Now()
	if purging == nil {
		stall.purged = now
	}
	keepsUp := done != stall.at || state.Msgs == 0 || state.LastSeq <= done.Seq
	if keepsUp || now.Sub(stall.moved) > stallAfter && s.nothingAfter(ctx, done.Seq) {
		stall.at, stall.moved = done, now
	}
	full := limit > 0 && limit-int64(state.Bytes) < min(leastRoom, limit/16)
	if first := max(state.FirstSeq, s.holds.purged); !full || first != stall.first {
		stall.first, stall.freed = first, now
	}
	refusing := !isClosed(s.config) && stall.refusals.check(s.nc, s.config.Subjects, state.LastSeq)
	var stuck error
	switch {
	case now.Sub(stall.moved) > stallAfter:
		stuck = fmt.Errorf("its backlog of %d messages has not moved for %s", min(state.Msgs, state.LastSeq-done.Seq), now.Sub(stall.moved).Round(time.Second))
	case now.Sub(stall.purged) > stallAfter:
		stuck = fmt.Errorf("it cannot be purged and will fill up: %w", purging)
	case now.Sub(stall.freed) > stallAfter:
		stuck = errors.New("it is full of messages that another collector has not written, or that are on other subjects; " +
			"workers keep their records: start that collector, or raise the stream's size")
	case refusing:
		stuck = errors.New("it stores no new messages; workers keep their records: " +
			"free disk space on the NATS server, raise its max_file_store, or restart it")
	}
	s.mu.Lock()
	before := s.stuck
	s.stuck = stuck
	s.mu.Unlock()
	if stuck != nil && before == nil && ctx.Err() == nil {
		s.Diagnostics.Error("the stream is stalled", "stream", s.Name, "error", stuck)
	}
}

// nothingAfter reports whether every message after seq is deleted or on another subject.
func (s *Stream) nothingAfter(ctx context.Context, seq uint64) bool {
	c, err := s.consumer(ctx, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: seq + 1})
	if err != nil {
		return false
	}
	defer s.deleteConsumer(c)
	return c.CachedInfo().NumPending == 0
}

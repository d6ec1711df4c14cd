package source

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// stillAfter is how long reading or purging may make no progress before the collector is unhealthy. A cluster elects
// a leader in less.
const stillAfter = 15 * time.Second

// standstill notices that the stream does not move, whatever the cause. Owned by tend.
type standstill struct {
	at     Position  // that was committed
	moved  time.Time // when that last changed, or nothing was behind it
	purged time.Time // when a round of purging last succeeded
}

// checkProgress is called after each round of purging, with its result.
func (s *Stream) checkProgress(ctx context.Context, purging error) {
	s.mu.Lock()
	done, state := s.done, s.info.State
	s.mu.Unlock()
	still, now := &s.still, time.Now()
	if purging == nil {
		still.purged = now
	}
	if done != still.at || state.Msgs == 0 || state.LastSeq <= done.Seq || now.Sub(still.moved) > stillAfter && s.nothingAfter(ctx, done.Seq) {
		still.at, still.moved = done, now
	}
	var stuck error
	switch {
	case now.Sub(still.moved) > stillAfter:
		stuck = fmt.Errorf("its backlog of %d messages has not moved for %s", min(state.Msgs, state.LastSeq-done.Seq), now.Sub(still.moved).Round(time.Second))
	case now.Sub(still.purged) > stillAfter:
		stuck = fmt.Errorf("it cannot be purged and will fill up: %w", purging)
	}
	s.mu.Lock()
	before := s.stuck
	s.stuck = stuck
	s.mu.Unlock()
	if stuck != nil && before == nil && ctx.Err() == nil {
		s.Diagnostics.Error("the stream is stalled", "stream", s.Name, "error", stuck)
	}
}

// nothingAfter reports whether all that follows a seq is deleted or on others' subjects.
func (s *Stream) nothingAfter(ctx context.Context, seq uint64) bool {
	c, err := s.consumer(ctx, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: seq + 1})
	if err != nil {
		return false
	}
	defer s.forget(c)
	return c.CachedInfo().NumPending == 0
}

package source

import (
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// ConsumerStats is the lag of a durable consumer or a group in one stream. See collector.ConsumerStats.
type ConsumerStats struct {
	Name       string
	Stream     string
	Checkpoint uint64
	Pending    uint64
	LagBytes   uint64
}

// consumerStatsLocked returns the lag of the durable consumers that the last purge listed, sorted by name.
func (s *Stream) consumerStatsLocked() (all []ConsumerStats) {
	state := s.info.State
	for _, name := range slices.Sorted(maps.Keys(s.lastConsumers)) {
		c := s.lastConsumers[name]
		if holdKindOf(c) != durableHold {
			continue
		}
		read, ok := streams.Checkpoint(c)
		if !ok {
			read = c.AckFloor.Stream
		}
		behind := min(state.LastSeq-min(state.LastSeq, read), state.Msgs)
		// A reader with a cursor acknowledges nothing, so the server's count includes what precedes the checkpoint.
		pending := min(c.NumPending+uint64(c.NumAckPending), behind)
		if !ok && pending == 0 { // without a checkpoint, it holds nothing then
			behind = 0
		}
		all = append(all, ConsumerStats{
			Name:       name,
			Stream:     s.Name,
			Checkpoint: read,
			Pending:    pending,
			LagBytes:   state.Bytes / max(1, state.Msgs) * behind,
		})
	}
	return all
}

// LiveReaderStats is what one stream retains for a live reader. See collector.LiveReaderStats.
type LiveReaderStats struct {
	Name         string
	Stream       string
	Started      time.Time
	HeldMessages uint64
	HeldBytes    uint64
	IdleSeconds  uint64
	Stalled      bool
	Gone         bool
}

// updateLiveReaderStats lists the live readers that hold messages up to at, our log's position, sorted by name.
func (s *Stream) updateLiveReaderStats(state jetstream.StreamState, at uint64) {
	var all []LiveReaderStats
	for _, name := range slices.Sorted(maps.Keys(s.holds.readers)) {
		h := s.holds.readers[name]
		first := max(h.firstUnread, state.FirstSeq)
		if h.kind == durableHold || h.isExpired() || first > at {
			continue
		}
		held := min(at-first+1, state.Msgs)
		all = append(all, LiveReaderStats{
			Name:         name,
			Stream:       s.Name,
			Started:      h.consumer.Created,
			HeldMessages: held,
			HeldBytes:    state.Bytes / max(1, state.Msgs) * held,
			IdleSeconds:  uint64(h.idle / time.Second),
			Stalled:      h.isStalled(),
			Gone:         h.unreported > 0,
		})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.liveReaders = all
}

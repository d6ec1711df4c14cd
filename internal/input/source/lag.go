package source

import (
	"maps"
	"slices"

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
		if !isDurable(c) {
			continue
		}
		read, ok := streams.Checkpoint(c)
		if !ok {
			read = c.AckFloor.Stream
		}
		behind := min(state.LastSeq-min(state.LastSeq, read), state.Msgs)
		// With manual commits nothing is acknowledged, so the server's count includes what precedes the checkpoint.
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

package source

import (
	"cmp"
	"time"
)

// StreamStats describes the stream. Values from the server are about a second old.
type StreamStats struct {
	Name      string
	Created   time.Time
	Committed uint64 // seq up to which the log holds everything
	Last      uint64 // seq of the stream's last message

	Pending      uint64 // messages not in the log yet; an upper bound if the stream has other subjects too
	PendingBytes uint64 // an estimate
	Messages     uint64 // in the stream, including those retained for readers
	Bytes        uint64
	MaxBytes     uint64 // the size limit; 0 if the stream has none

	Room    uint64 // bytes left; 0 without a limit
	Trouble string // why the stream cannot be read; "" if it can

	Consumers   []ConsumerStats
	LiveReaders []LiveReaderStats
}

// Stats implements Source.
func (s *Stream) Stats() *StreamStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &StreamStats{Name: s.Name, Committed: s.cursor.committed.Seq}
	if err := cmp.Or(s.readErr, s.stallErr); err != nil {
		t.Trouble = err.Error()
	}
	if s.info == nil {
		return t
	}
	t.Consumers = s.consumerStatsLocked()
	t.LiveReaders = s.liveReaders
	state := s.info.State
	t.Created = s.info.Created
	t.Last = max(state.LastSeq, s.cursor.committed.Seq)
	t.Messages = state.Msgs
	t.Bytes = state.Bytes
	t.MaxBytes = uint64(max(0, s.info.Config.MaxBytes))
	t.Room = t.MaxBytes - min(t.MaxBytes, t.Bytes)
	if !s.info.Created.Equal(s.cursor.committed.Created) {
		t.Committed = 0
		t.Last = state.LastSeq
	}
	t.Pending = min(t.Last-min(t.Last, t.Committed), state.Msgs)
	if state.Msgs > 0 {
		t.PendingBytes = uint64(float64(state.Bytes) / float64(state.Msgs) * float64(t.Pending))
	}
	return t
}

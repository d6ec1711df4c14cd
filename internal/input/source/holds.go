package source

import (
	"math"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// purgeHolds tracks the readers that hold back the purge. Unlike a collector, a reader must never cause backpressure on
// the workers, so its hold is bounded: see holdKind. Owned by purgeLoop.
//
// Deliveries and checkpoints cannot show a reader that is slow within one message. So a live reader also saves a count
// of what its loop has taken. A reader whose role forbids a checkpoint pulls a message every ten seconds while it works
// through its prefetch.
type purgeHolds struct {
	readers     map[string]*hold // by the name of their consumer
	updatedAt   time.Time
	previousSeq uint64 // our log's position at that time
	purgedSeq   uint64 // where the last purge ended
}

const (
	// discoveryGrace is how long a new stream retains everything, so that running readers can find it.
	discoveryGrace = 10 * time.Second
	// maxRoundInterval is the longest time between two rounds of the purge while the server responds.
	maxRoundInterval = purgeTimeout + purgeEvery
)

// updateHolds refreshes s.holds. at is our log's position.
func (s *Stream) updateHolds(info *jetstream.StreamInfo, consumers []*jetstream.ConsumerInfo, at uint64) {
	elapsed := time.Since(s.holds.updatedAt)
	if elapsed > maxRoundInterval {
		elapsed = 0 // an outage of the server does not count against a reader
	}
	readers := map[string]*hold{}
	for name, h := range s.holds.readers {
		h.idle += elapsed
		h.unreported += elapsed
		// A live reader replaces its consumer after a reconnect, and a restarted server has forgotten it.
		if h.kind == liveHold && !h.isExpired() {
			readers[name] = h
		}
	}
	round := holdRound{logSeq: at, previousLogSeq: s.holds.previousSeq, removedSeq: streams.LastRemovedSeq(info.State)}
	for _, c := range consumers {
		kind := holdKindOf(c)
		if kind == noHold {
			continue
		}
		h := s.holds.readers[c.Name]
		if h == nil || h.kind != kind {
			h = newHold(kind, s.AbsenceTimeout)
		}
		readers[c.Name] = h
		h.observe(c, round)
		if h.isExpired() {
			s.warnOverrun(h, "it has read nothing for "+h.timeout.String())
		} else if h.firstUnread >= s.holds.purgedSeq {
			h.warned = false
		}
	}
	s.holds.readers = readers
	s.holds.updatedAt = time.Now()
	s.holds.previousSeq = at
}

// awaitsReaders reports whether the stream is so new that running readers may not have found it.
func (s *Stream) awaitsReaders(info *jetstream.StreamInfo) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	multiStream := streams.BaseName(s.Name) != s.Name
	return time.Since(s.replacedAt) < discoveryGrace || multiStream && info.TimeStamp.Sub(info.Created) < discoveryGrace
}

// firstHeld returns the first seq that a matching reader holds, or math.MaxUint64.
func (p *purgeHolds) firstHeld(matches func(*hold) bool) uint64 {
	first := uint64(math.MaxUint64)
	for _, h := range p.readers {
		if !h.isExpired() && matches(h) {
			first = min(first, h.firstUnread)
		}
	}
	return first
}

// reportOverrun records that the messages before until were purged, and warns of the readers that needed them.
func (s *Stream) reportOverrun(until uint64) {
	s.holds.purgedSeq = until
	for _, h := range s.holds.readers {
		if h.firstUnread < until {
			s.warnOverrun(h, "it is behind by more than three quarters of LOGBRAID_STREAM_MAX_BYTES")
		}
	}
}

// warnOverrun warns of a durable consumer's loss, once until it has caught up. Any other reader's concerns only itself.
func (s *Stream) warnOverrun(h *hold, reason string) {
	if h.kind != durableHold || h.warned {
		return
	}
	h.warned = true
	s.Diagnostics.Warn("the stream no longer retains a durable consumer's unread messages",
		"stream", s.Name, "consumer", h.consumer.Name, "reason", reason)
}

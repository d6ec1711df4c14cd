package source

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// purgeHolds tracks the durable consumers that hold back the purge. Unlike a collector, a reader must never cause backpressure on
// the workers, so it can hold at most three quarters of the stream. Owned by purgeLoop.
type purgeHolds struct {
	activity        map[string]consumerActivity // by name
	firstUnread     map[string]uint64           // each consumer's first unread seq, unless it has timed out
	overrunReported map[string]bool             // reported as losing messages
	purgedSeq       uint64                      // where the last purge ended
	previousSeq     uint64                      // our log's position in the previous round
}

// liveReaderGrace is how long one of several streams retains messages for a live reader, which needs time to discover a new stream,
// and may be waiting for another one.
const liveReaderGrace = 10 * time.Second

// updateHolds refreshes s.holds, and returns the first seq that a durable consumer still needs. at is our log's position.
func (s *Stream) updateHolds(info *jetstream.StreamInfo, consumers []*jetstream.ConsumerInfo, at uint64) uint64 {
	from := uint64(math.MaxUint64)
	next := purgeHolds{activity: map[string]consumerActivity{}, firstUnread: map[string]uint64{}, overrunReported: map[string]bool{}, purgedSeq: s.holds.purgedSeq, previousSeq: at}
	multiStream := streams.BaseName(s.Name) != s.Name
	s.mu.Lock()
	replaced := time.Since(s.replacedAt) < liveReaderGrace // live readers have yet to find the new stream
	s.mu.Unlock()
	if replaced || multiStream && info.TimeStamp.Sub(info.Created) < liveReaderGrace {
		from = 0
	}
	for _, c := range consumers {
		liveReader := c.Config.Durable == "" && c.Config.Description != consumerDescription
		if multiStream && liveReader && info.TimeStamp.Sub(*cmp.Or(c.Delivered.Last, &c.Created)) < liveReaderGrace {
			from = min(from, c.Delivered.Stream+1)
		}
		if c.Config.Durable == "" || c.Config.AckPolicy == jetstream.AckNonePolicy {
			continue
		}
		read, ok := streams.Checkpoint(c)
		if !ok { // a consumer of an earlier release, or of another client
			read = c.AckFloor.Stream
			caughtUp := c.NumPending == 0 && c.NumAckPending == 0
			countsValid := !c.TimeStamp.IsZero() && (c.Cluster == nil || c.Cluster.Leader != "")
			if caughtUp && countsValid {
				read = max(read, s.holds.previousSeq) // not at: the server counts pending messages a moment after it stores them
			}
		}
		// A purge moves the ack floor too. So a consumer counts as alive only if it gets deliveries, saves a checkpoint, or has
		// nothing to read.
		seen := s.holds.activity[c.Name]
		if activity := strconv.FormatUint(c.Delivered.Consumer, 10) + " " + c.Config.Metadata[streams.CheckpointKey]; activity != seen.fingerprint || read >= at {
			seen = consumerActivity{fingerprint: activity, changedAt: time.Now()}
		}
		next.activity[c.Name] = seen
		if time.Since(seen.changedAt) > s.AbsenceTimeout {
			next.overrunReported[c.Name] = true
			if !s.holds.overrunReported[c.Name] {
				s.warnOverrun(c.Name, "it has read nothing for "+s.AbsenceTimeout.String())
			}
			continue
		}
		from, next.firstUnread[c.Name] = min(from, read+1), read+1
		next.overrunReported[c.Name] = s.holds.overrunReported[c.Name] && read+1 < next.purgedSeq
	}
	s.holds = next
	return from
}

// nextHoldAfter returns the lowest seq above first from which a consumer needs the stream.
func (h *purgeHolds) nextHoldAfter(first uint64) uint64 {
	nearest := uint64(math.MaxUint64)
	for _, from := range h.firstUnread {
		if from > first {
			nearest = min(nearest, from)
		}
	}
	return nearest
}

// reportOverrun warns of each consumer whose unread messages were purged, once until it has caught up.
func (s *Stream) reportOverrun(until uint64) {
	s.holds.purgedSeq = until
	for name, from := range s.holds.firstUnread {
		if from < until && !s.holds.overrunReported[name] {
			s.holds.overrunReported[name] = true
			s.warnOverrun(name, "it is behind by more than three quarters of LOGBRAID_STREAM_MAX_BYTES")
		}
	}
}

func (s *Stream) warnOverrun(consumer, reason string) {
	s.Diagnostics.Warn("the stream no longer retains a durable consumer's unread messages", "stream", s.Name, "consumer", consumer, "reason", reason)
}

// firstSeqToFit estimates, from the mean message size, the first seq to keep so that the stream fits in bytes; 0 means no limit. It
// rounds up, or a full stream of a few large messages would never shrink.
func firstSeqToFit(state jetstream.StreamState, bytes int64) uint64 {
	if excess := int64(state.Bytes) - bytes; bytes > 0 && excess > 0 {
		return state.FirstSeq + uint64(math.Ceil(float64(excess)/float64(state.Bytes)*float64(state.Msgs)))
	}
	return state.FirstSeq
}

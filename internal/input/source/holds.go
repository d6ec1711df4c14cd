package source

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// purgeHolds tracks the readers that hold back the purge. Unlike a collector, a reader must never cause backpressure on
// the workers, so it can hold at most three quarters of the stream. Owned by purgeLoop.
type purgeHolds struct {
	activity        map[string]consumerActivity // by name
	firstUnread     map[string]uint64           // each consumer's first unread seq, unless it has timed out
	overrunReported map[string]bool             // reported as losing messages
	purgedSeq       uint64                      // where the last purge ended
	previousSeq     uint64                      // our log's position in the previous round
	live            []jetstream.ConsumerInfo    // of the live readers that have not timed out
}

const (
	// discoveryGrace is how long a new stream retains everything, so that running readers can find it.
	discoveryGrace = 10 * time.Second
	// liveReaderTimeout is how long a reader that is not durable holds the purge without a sign of life.
	liveReaderTimeout = time.Minute
)

// isReader reports whether a consumer belongs to a reader, as opposed to a collector.
func isReader(c *jetstream.ConsumerInfo) bool {
	return c.Config.Description != consumerDescription && c.Config.Metadata[positionSeqKey] == ""
}

// isLive reports whether a consumer belongs to a live reader that keeps a checkpoint.
func isLive(c *jetstream.ConsumerInfo) bool { return c.Config.Metadata[streams.LiveKey] != "" }

// isDurable reports whether a consumer's reader resumes after a restart.
func isDurable(c *jetstream.ConsumerInfo) bool {
	return c.Config.Durable != "" && c.Config.AckPolicy != jetstream.AckNonePolicy && !isLive(c)
}

// updateHolds refreshes s.holds, and returns the first seq that a reader still needs. at is our log's position.
func (s *Stream) updateHolds(info *jetstream.StreamInfo, consumers []*jetstream.ConsumerInfo, at uint64) uint64 {
	from := uint64(math.MaxUint64)
	next := purgeHolds{
		activity:        map[string]consumerActivity{},
		firstUnread:     map[string]uint64{},
		overrunReported: map[string]bool{},
		purgedSeq:       s.holds.purgedSeq,
		previousSeq:     at,
	}
	multiStream := streams.BaseName(s.Name) != s.Name
	s.mu.Lock()
	replaced := time.Since(s.replacedAt) < discoveryGrace
	s.mu.Unlock()
	if replaced || multiStream && info.TimeStamp.Sub(info.Created) < discoveryGrace {
		from = 0
	}
	for _, c := range slices.Concat(consumers, s.holds.vanishedReaders(consumers)) {
		if !isReader(c) {
			continue
		}
		read := s.holds.lastReadSeq(c)
		next.activity[c.Name] = s.holds.lastActivity(c, read >= at)
		timeout, reported := s.AbsenceTimeout, s.holds.overrunReported[c.Name]
		if !isDurable(c) {
			timeout, reported = liveReaderTimeout, true // its loss concerns only itself
		}
		if time.Since(next.activity[c.Name].changedAt) > timeout {
			next.overrunReported[c.Name] = true
			if !reported {
				s.warnOverrun(c.Name, "it has read nothing for "+timeout.String())
			}
			continue
		}
		from, next.firstUnread[c.Name] = min(from, read+1), read+1
		next.overrunReported[c.Name] = !isDurable(c) || reported && read+1 < next.purgedSeq
		if isLive(c) {
			next.live = append(next.live, *c)
		}
	}
	s.holds = next
	return from
}

// vanishedReaders returns the live readers that are no longer listed. They keep their hold until they time out, since
// a reader replaces its consumer after a reconnect, and a restarted server has forgotten it.
func (h *purgeHolds) vanishedReaders(listed []*jetstream.ConsumerInfo) (vanished []*jetstream.ConsumerInfo) {
	for _, c := range h.live {
		if !slices.ContainsFunc(listed, func(other *jetstream.ConsumerInfo) bool { return other.Name == c.Name }) {
			c.TimeStamp = time.Time{} // a last activity, so that an outage of the server does not use up the timeout
			vanished = append(vanished, &c)
		}
	}
	return vanished
}

// lastReadSeq returns the seq up to which a reader needs no message.
func (h *purgeHolds) lastReadSeq(c *jetstream.ConsumerInfo) uint64 {
	if read, ok := streams.Checkpoint(c); ok {
		return read
	}
	// A consumer of an earlier release, or of another client.
	read := c.AckFloor.Stream
	if !isDurable(c) {
		read = c.Delivered.Stream
	}
	caughtUp := c.NumPending == 0 && c.NumAckPending == 0
	countsValid := !c.TimeStamp.IsZero() && (c.Cluster == nil || c.Cluster.Leader != "")
	if caughtUp && countsValid {
		// Not our current position: the server counts pending messages a moment after it stores them.
		read = max(read, h.previousSeq)
	}
	return read
}

// lastActivity returns a reader's last sign of life. A purge moves the ack floor too. So a consumer counts as alive
// only if it gets deliveries, saves a checkpoint, or has nothing to read. That of a live reader is alive as long as the
// server reports on it.
func (h *purgeHolds) lastActivity(c *jetstream.ConsumerInfo, caughtUp bool) consumerActivity {
	fingerprint := fmt.Sprint(c.Delivered.Consumer, " ", c.Config.Metadata[streams.CheckpointKey])
	if isLive(c) {
		fingerprint, caughtUp = c.TimeStamp.String(), false
	}
	if seen := h.activity[c.Name]; seen.fingerprint == fingerprint && !caughtUp {
		return seen
	}
	return consumerActivity{fingerprint: fingerprint, changedAt: time.Now()}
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
	s.Diagnostics.Warn("the stream no longer retains a durable consumer's unread messages",
		"stream", s.Name, "consumer", consumer, "reason", reason)
}

// firstSeqToFit estimates, from the mean message size, the first seq to keep so that the stream fits in bytes; 0 means no limit. It
// rounds up, or a full stream of a few large messages would never shrink.
func firstSeqToFit(state jetstream.StreamState, bytes int64) uint64 {
	if excess := int64(state.Bytes) - bytes; bytes > 0 && excess > 0 {
		return state.FirstSeq + uint64(math.Ceil(float64(excess)/float64(state.Bytes)*float64(state.Msgs)))
	}
	return state.FirstSeq
}

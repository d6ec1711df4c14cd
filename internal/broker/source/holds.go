package source

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// holds is how durable consumers hold back the purge. Unlike a collector, a reader must never cause backpressure on
// the workers, so it holds three quarters of the stream at most. Owned by tend.
type holds struct {
	seen     map[string]sighting // by name
	overrun  map[string]bool     // reported as losing messages
	previous uint64              // how far our log was a round ago
}

// mergeWithin is how long one of several streams waits for a live reader: to find it when it is new, and to go on when the
// reader waits for another stream.
const mergeWithin = 10 * time.Second

// heldFrom returns the first seq that a durable consumer still needs. at is how far our log is.
func (s *Stream) heldFrom(info *jetstream.StreamInfo, consumers []*jetstream.ConsumerInfo, at uint64) uint64 {
	floor := fitsFrom(info.State, info.Config.MaxBytes/4*3)
	from, next := uint64(math.MaxUint64), holds{seen: map[string]sighting{}, overrun: map[string]bool{}, previous: at}
	several := streams.Base(s.Name) != s.Name
	if several && info.TimeStamp.Sub(info.Created) < mergeWithin {
		from = 0
	}
	for _, c := range consumers {
		if several && c.Config.Durable == "" && c.Config.Description != ownConsumer && info.TimeStamp.Sub(*cmp.Or(c.Delivered.Last, &c.Created)) < mergeWithin {
			from = min(from, c.Delivered.Stream+1)
		}
		if c.Config.Durable == "" || c.Config.AckPolicy == jetstream.AckNonePolicy {
			continue
		}
		read, ok := streams.Checkpoint(c)
		if !ok { // of an earlier release, or of another client
			read = c.AckFloor.Stream
			if c.NumPending == 0 && c.NumAckPending == 0 && !c.TimeStamp.IsZero() && (c.Cluster == nil || c.Cluster.Leader != "") {
				read = max(read, s.holds.previous) // not at: the server counts pending messages a moment after it stores them
			}
		}
		// A purge moves the ack floor too, so deliveries are the sign of life, or having nothing to read.
		seen := s.holds.seen[c.Name]
		if life := strconv.FormatUint(c.Delivered.Consumer, 10) + " " + c.Config.Metadata[streams.CheckpointKey]; life != seen.time || read >= at {
			seen = sighting{time: life, since: time.Now()}
		}
		next.seen[c.Name] = seen
		reason := ""
		if time.Since(seen.since) > s.Forget {
			reason = "it has read nothing for " + s.Forget.String()
		} else if from = min(from, read+1); min(floor, at) > read+1 {
			reason = "it is behind by more than three quarters of LOGBRAID_STREAM_MAX_BYTES"
		}
		if next.overrun[c.Name] = reason != ""; reason != "" && !s.holds.overrun[c.Name] {
			s.Diagnostics.Warn("the stream no longer retains all that a durable consumer has not read", "stream", s.Name, "consumer", c.Name, "reason", reason)
		}
	}
	s.holds = next
	return max(from, floor)
}

// fitsFrom estimates, by the mean size of a message, from which seq on the stream takes at most so many bytes; 0 is no limit.
func fitsFrom(state jetstream.StreamState, bytes int64) uint64 {
	if excess := int64(state.Bytes) - bytes; bytes > 0 && excess > 0 {
		return state.FirstSeq + uint64(float64(excess)/float64(state.Bytes)*float64(state.Msgs))
	}
	return state.FirstSeq
}

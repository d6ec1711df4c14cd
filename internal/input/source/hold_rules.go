package source

import (
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A holdKind selects what the stream retains for a consumer. No hold exceeds three quarters of the stream.
//
//	kind       without progress                   once the server no longer reports the consumer
//	durable    ends after AbsenceTimeout          ends
//	live       a quarter at most, after a minute  ends after a minute
//	ephemeral  ends after a minute                ends
//
// A live reader can also lose its hold when the server and the collector restart together, as in an embedded master.
//
// The readers' half of this protocol is in pkg/consumer.
type holdKind int

const (
	noHold        holdKind = iota // a collector's consumer, or the cursor of a durable reader
	durableHold                   // a durable reader or a group
	liveHold                      // a live reader with a checkpoint
	ephemeralHold                 // one without: it has a narrow role, or is another client
)

const (
	// liveReaderTimeout is the minute of the table above.
	liveReaderTimeout = time.Minute
	// progressDelay is how late we may see progress: a reader saves it each second, and we look each second.
	progressDelay = 3 * time.Second
)

func holdKindOf(c *jetstream.ConsumerInfo) holdKind {
	switch metadata := c.Config.Metadata; {
	case c.Config.Description == consumerDescription, metadata[positionSeqKey] != "", metadata[streams.CursorKey] != "":
		return noHold
	case metadata[streams.LiveKey] != "":
		return liveHold
	case c.Config.Durable != "" && c.Config.AckPolicy != jetstream.AckNonePolicy:
		return durableHold
	}
	return ephemeralHold
}

// A hold is one reader's claim on the messages that it has not read.
type hold struct {
	kind        holdKind
	timeout     time.Duration
	consumer    *jetstream.ConsumerInfo // as last listed
	firstUnread uint64
	idle        time.Duration // since the reader last made progress, or had nothing to read
	unreported  time.Duration // since the server last reported on the consumer
	warned      bool          // of a loss from which the reader has not caught up
}

func newHold(kind holdKind, durableTimeout time.Duration) *hold {
	if kind == durableHold {
		return &hold{kind: kind, timeout: durableTimeout}
	}
	return &hold{kind: kind, timeout: liveReaderTimeout}
}

// isExpired reports whether the reader holds nothing any more.
func (h *hold) isExpired() bool {
	if h.kind == liveHold {
		return h.unreported > h.timeout
	}
	return h.idle > h.timeout
}

// isStalled reports whether the reader is limited to a quarter of the stream.
func (h *hold) isStalled() bool { return h.kind == liveHold && h.idle > h.timeout+progressDelay }

// A holdRound has the positions with which one round of the purge compares the readers.
type holdRound struct {
	logSeq         uint64 // our log's
	previousLogSeq uint64 // the same in the previous round
	removedSeq     uint64 // the last one that is purged
}

// observe updates the hold from a listing of its consumer.
func (h *hold) observe(c *jetstream.ConsumerInfo, round holdRound) {
	read := h.lastReadSeq(c, round)
	if h.consumer != nil {
		if read >= round.logSeq || h.hasProgressed(c, round) {
			h.idle = 0
		}
		if !c.TimeStamp.Equal(h.consumer.TimeStamp) { // listConsumers repeats the state of a missing consumer
			h.unreported = 0
		}
	}
	h.consumer = c
	h.firstUnread = read + 1
}

// hasProgressed reports whether the reader has read anything since the previous listing. The ack floor is no evidence,
// since a purge moves it too.
//
// "logbraid logs" into a pipe progresses only when the other program refills its input buffer, usually of 4 to 64
// KiB.
func (h *hold) hasProgressed(c *jetstream.ConsumerInfo, round holdRound) bool {
	changed := func(key string) bool { return c.Config.Metadata[key] != h.consumer.Config.Metadata[key] }
	if h.kind != liveHold {
		return c.Delivered.Consumer != h.consumer.Delivered.Consumer || changed(streams.CheckpointKey)
	}
	// A live reader moves its checkpoint over purged messages even while its program reads nothing.
	if checkpoint, _ := streams.Checkpoint(c); changed(streams.CheckpointKey) && checkpoint > round.removedSeq {
		return true
	}
	return changed(streams.ProgressKey)
}

// lastReadSeq returns the seq up to which the reader needs no message.
func (h *hold) lastReadSeq(c *jetstream.ConsumerInfo, round holdRound) uint64 {
	if read, ok := streams.Checkpoint(c); ok {
		return read
	}
	// A consumer without a checkpoint in its metadata, such as another client's.
	read := c.AckFloor.Stream
	if h.kind != durableHold {
		read = c.Delivered.Stream
	}
	caughtUp := c.NumPending == 0 && c.NumAckPending == 0
	countsValid := !c.TimeStamp.IsZero() && (c.Cluster == nil || c.Cluster.Leader != "")
	if caughtUp && countsValid {
		// Not our current position: the server counts pending messages a moment after it stores them.
		read = max(read, round.previousLogSeq)
	}
	return read
}

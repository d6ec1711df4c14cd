package consumer

import (
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// The server skips purged messages as silently as those on other subjects, and does not say whose they were. So a feed
// moves its position over other subjects while they are still stored, and the collector purges only behind its
// checkpoint. A purge beyond the position is then a gap.

// A waitingPull records that the server had nothing left for a feed, and held its request for more. The server sends
// the next matching message at once then, so whatever it skips before that one is on other subjects.
type waitingPull struct {
	seenAt    time.Time
	delivered uint64 // messages until then
}

// covers reports whether a request was waiting after so many deliveries. An old observation does not count: the request
// of a suspended process expires.
func (w waitingPull) covers(delivered uint64) bool {
	return w.delivered == delivered && time.Since(w.seenAt) < 2*heartbeatInterval
}

// A purgeCheck records how far the stream was purged after so many messages had arrived. A later purge has taken nothing
// from between those, so one round trip serves them all.
type purgeCheck struct {
	received   uint64
	removedSeq uint64
}

// nextChecked returns the cursor's next message, and counts what was purged before it.
func (f *feed) nextChecked(c *pullCursor) (*nats.Msg, *nats.MsgMetadata, error) {
	m, meta, err := c.next()
	if err != nil || f.kind() == groupMember { // a member skips what the others get
		return m, meta, err
	}
	if f.kind() == narrowReader && f.isFiltered() { // every purge of other subjects would count
		return m, meta, nil
	}
	return m, meta, f.countPurgedBefore(c, meta.Sequence)
}

// countPurgedBefore counts the purged messages between the feed's position and a message.
func (f *feed) countPurgedBefore(c *pullCursor, seq nats.SequencePair) error {
	f.mu.Lock()
	skipped := seq.Stream > f.pulledSeq+1 && !c.waiting.covers(seq.Consumer-1)
	check := c.checked
	f.mu.Unlock()
	if !skipped {
		return nil
	}
	if c.ownConsumer == "" || seq.Consumer > check.received { // a holder also counts its deliveries to other cursors
		check.received = c.messages.receivedCount()
		info, err := f.fetchStreamInfo(c.ctx)
		if err != nil {
			return err
		}
		check.removedSeq = streams.LastRemovedSeq(info.State)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if check.received > c.checked.received {
		c.checked = check
	}
	f.addPurgedLocked(min(check.removedSeq, seq.Stream-1))
	return nil
}

// advanceLocked moves the position as far as the cursor's consumer shows that nothing is left to read, and counts what
// was purged beyond it. stream must be newer than consumer, so that it shows any purge that has emptied the consumer or
// moved its ack floor.
//
// A purge of other subjects within two seconds of the feed's last message can still count as a gap.
func (f *feed) advanceLocked(consumer *jetstream.ConsumerInfo, stream *jetstream.StreamInfo) {
	c := f.cursor
	delivered := consumer.Delivered.Consumer
	read := f.pulledSeq
	idle := consumer.NumPending == 0
	if f.kind().redelivers() {
		read = consumer.AckFloor.Stream
		idle = idle && consumer.NumAckPending == 0
	} else if delivered != c.pulledCount {
		return // prefetched messages are not lost in a purge; nextChecked looks between them
	}
	if idle {
		// The rest is on other subjects. Not up to the current end: the server counts a message after it stores it.
		read = max(read, f.lastStoredSeq)
	}
	if !c.waiting.covers(delivered) {
		removed := streams.LastRemovedSeq(stream.State)
		f.addPurgedLocked(removed)
		read = max(read, removed)
	}
	waiting := idle && f.pulling && consumer.NumWaiting > 0
	if f.isFiltered() && waiting {
		c.waiting = waitingPull{seenAt: time.Now(), delivered: delivered}
	}
	f.lastStoredSeq = stream.State.LastSeq
	f.pulledSeq = max(f.pulledSeq, read)
}

// addPurgedLocked counts what the stream has removed beyond pulledSeq.
func (f *feed) addPurgedLocked(removed uint64) {
	if removed > f.pulledSeq {
		f.unreportedPurgeCount += removed - f.pulledSeq
		f.pulledSeq = removed
		f.source.notify()
	}
}

// setClosedLocked arranges one gap each time that the stream is closed. The feed stays, since it may be opened again.
func (f *feed) setClosedLocked(closed bool) {
	if closed && !f.closed {
		f.closeUnreported = true
		f.source.notify()
	}
	f.closed = closed
}

func closedStreamError(name string) error {
	return fmt.Errorf("stream %s accepts no records: the collector has switched to direct delivery; "+
		"set LOGBRAID_DELIVERY=direct here, too", name)
}

// checkSinceIsKept makes a gap the first item of a new feed, if its stream may have purged records from Config.Since on.
// time.Unix(0, 0) asks for what is kept, and gets only a warning.
func (f *feed) checkSinceIsKept() {
	state := f.stream.CachedInfo().State
	keptFrom := state.FirstTime
	if state.Msgs == 0 {
		keptFrom = state.LastTime
	}
	if streams.LastRemovedSeq(state) == 0 || !f.source.since.Before(keptFrom) {
		return
	}
	const problem = "the stream does not reach back to the start time: " +
		"read the log directory for older records, or raise the collector's LOGBRAID_STREAM_KEEP"
	if f.source.since.Unix() <= 0 {
		f.source.cfg.Diagnostics.Warn(problem, "stream", f.name, "kept_from", keptFrom)
		return
	}
	f.sinceGap = &Gap{Err: fmt.Errorf("%s (%s begins at %s)", problem, f.name, keptFrom.Format(time.RFC3339))}
}

package consumer

import "time"

// A reader requests as much as it has handled in the last second. So the requests of a fast one nearly double with each
// round trip, a slow link is not flooded, and a slow member leaves the backlog to the others.
// A reader that handles less than 4 MiB a second holds at most about 5 MiB for each stream.

// The bounds of one request.
const (
	minPrefetchBytes    = 64 << 10
	maxPrefetchBytes    = 6 << 20 // the server queues a request at once, so this stays below a max_pending of 8 MB
	minPrefetchMessages = 64      // but none for a member
	maxPrefetchMessages = 4000
	maxMemberMessages   = 1000 // lower, since what one member holds no other can have
)

const (
	// refillDivisor: the next request leaves when the queue is down to this fraction of a second's volume.
	refillDivisor = 4
	// ackPendingDivisor: a member requests at most this fraction of a max_ack_pending, which its whole group shares.
	ackPendingDivisor = 8
)

// maxQueuedBytes is a full request on top of the largest queue at which one leaves.
const maxQueuedBytes = 2 * maxPrefetchBytes

type volume struct{ messages, bytes int }

// prefetchVolume returns how much a reader requests ahead of its need, and at what size of its queue.
//
// The queue must last for a round trip. So for a fast reader, low grows to a whole request: a fraction of
// maxPrefetchBytes would be gone in milliseconds.
func prefetchVolume(kind readerKind, handled volume, maxAckPending int) (want, low volume) {
	messages := prefetchMessages(kind, handled.messages, maxAckPending)
	bytes := max(handled.bytes, minPrefetchBytes)
	want = volume{messages: messages, bytes: min(bytes, maxPrefetchBytes)}
	low = volume{messages: messages / refillDivisor, bytes: min(bytes/refillDivisor, maxPrefetchBytes)}
	if kind.redelivers() && handled.bytes > want.bytes { // a request for redeliveries is limited by its count alone
		meanSize := handled.bytes / handled.messages
		want.messages = min(want.messages, want.bytes/meanSize)
	}
	return want, low
}

func prefetchMessages(kind readerKind, handled, maxAckPending int) int {
	switch {
	case !kind.redelivers():
		return min(max(handled, minPrefetchMessages), maxPrefetchMessages)
	case maxAckPending > 0:
		return min(handled, maxMemberMessages, maxAckPending/ackPendingDivisor)
	}
	return min(handled, maxMemberMessages)
}

// A pace remembers the messages that a reader has taken in the last second, as far as they can enlarge a request.
type pace struct {
	taken []takenMessage // oldest first
	bytes int
}

type takenMessage struct {
	at   time.Time
	size int
}

func (p *pace) add(size int) {
	if len(p.taken) > maxPrefetchMessages {
		p.dropOldest()
	}
	p.taken = append(p.taken, takenMessage{time.Now(), size})
	p.bytes += size
}

func (p *pace) dropOldest() {
	p.bytes -= p.taken[0].size
	p.taken = p.taken[1:]
}

// lastSecond leaves out the newest message, which the reader may still be handling.
func (p *pace) lastSecond() volume {
	for len(p.taken) > 0 && time.Since(p.taken[0].at) > time.Second {
		p.dropOldest()
	}
	if len(p.taken) == 0 {
		return volume{}
	}
	newest := len(p.taken) - 1
	return volume{messages: newest, bytes: p.bytes - p.taken[newest].size}
}

package source

import (
	"bytes"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/wakeup"
)

// A Queue holds received messages until the writer takes them. Any goroutine may push; only the writer takes.
type Queue struct {
	maxBytes int // bytes

	// Ready holds a token while there may be something to take.
	Ready chan struct{}
	freed chan struct{} // likewise after something was taken

	mu             sync.Mutex
	waiting        []Message      // the oldest first
	takenCount     int            // messages before waiting[0] since the queue was last empty
	lastBatchIndex map[string]int // by subject, the index of its last batch, counted like takenCount
	stats          QueueStats     // all fields except Messages and NonRedeliverable
}

// QueueStats count messages.
type QueueStats struct {
	Messages         int // in the queue
	NonRedeliverable int // those of Messages that will not be resent
	Bytes            int // the memory that they all take

	// Messages refused because the queue was full.
	RefusedBatches uint64 // publishers resend them
	RefusedForeign uint64 // they are lost
}

// NewQueue returns a queue that refuses a message if it would then hold more than limit bytes.
func NewQueue(limit int) *Queue {
	return &Queue{maxBytes: limit, Ready: make(chan struct{}, 1), freed: make(chan struct{}, 1), lastBatchIndex: map[string]int{}}
}

// Push adds a message, which the caller must not modify afterwards. A full queue refuses it.
//
// While commits fail, as on a full disk, publishers keep retrying the same batch. The queue keeps one copy, with the latest
// reply subject.
func (q *Queue) Push(m Message) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if m.IsBatch && m.Reply != "" {
		if at, ok := q.lastBatchIndex[m.Subject]; ok && at >= q.takenCount && q.waiting[at-q.takenCount].Header == m.Header {
			old := &q.waiting[at-q.takenCount]
			q.stats.Bytes += len(m.Reply) - len(old.Reply)
			old.Reply = m.Reply
			return
		}
	}
	switch {
	case q.stats.Bytes+m.size() <= q.maxBytes:
		if m.IsBatch && m.Reply != "" {
			q.lastBatchIndex[m.Subject] = q.takenCount + len(q.waiting)
		}
		q.addLocked(m)
	case m.Redeliverable():
		q.stats.RefusedBatches++
	default:
		q.stats.RefusedForeign++
	}
}

func (q *Queue) addLocked(m Message) {
	q.waiting = append(q.waiting, m)
	q.stats.Bytes += m.size()
	wakeup.Send(q.Ready)
}

// pushFromStream adds a message from a stream. The source has waited for space, so nothing is refused.
func (q *Queue) pushFromStream(m Message) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.addLocked(m)
}

// awaitSpace waits until fewer than max bytes are queued, or stop is closed.
func (q *Queue) awaitSpace(max int, stop <-chan struct{}) {
	for {
		q.mu.Lock()
		bytes := q.stats.Bytes
		q.mu.Unlock()
		if bytes < max {
			return
		}
		select {
		case <-q.freed:
		case <-stop:
			return
		}
	}
}

func (q *Queue) clear() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting, q.takenCount, q.stats.Bytes = nil, 0, 0
	clear(q.lastBatchIndex)
	wakeup.Send(q.freed)
}

// pushFront puts messages back in front of all others, the oldest first.
func (q *Queue) pushFront(messages []Message) {
	if len(messages) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range messages {
		q.stats.Bytes += messages[i].size()
	}
	q.waiting, q.takenCount = slices.Concat(messages, q.waiting), 0
	clear(q.lastBatchIndex) // the indexes have changed; at worst a batch is queued twice
	wakeup.Send(q.Ready)
}

// Take appends the oldest messages to dst: as many as fit in max bytes once decoded, and at least one unless the queue is
// empty. If messages remain, it signals Ready.
func (q *Queue) Take(dst []Message, max int) []Message {
	q.mu.Lock()
	defer q.mu.Unlock()
	n, size := 0, 0
	for ; n < len(q.waiting); n++ {
		m := &q.waiting[n]
		size += m.size() + m.maxExpansionBytes()
		if n > 0 && size > max {
			break
		}
		q.stats.Bytes -= m.size()
	}
	dst = append(dst, q.waiting[:n]...)
	clear(q.waiting[:n])
	q.waiting, q.takenCount = q.waiting[n:], q.takenCount+n
	if len(q.waiting) == 0 {
		q.waiting, q.takenCount = nil, 0
		clear(q.lastBatchIndex)
	} else {
		wakeup.Send(q.Ready)
	}
	wakeup.Send(q.freed)
	return dst
}

// maxExpansionBytes returns an upper bound on how much a message grows when it is written. Each record of a foreign message gets a time
// and an identity, and may be as short as "{}".
func (m *Message) maxExpansionBytes() int {
	if m.IsBatch {
		return m.DecodedSize
	}
	separators := bytes.Count(m.Data, []byte("\n")) + bytes.Count(m.Data, []byte(",")) + bytes.Count(m.Data, []byte("{"))
	return (128 + len(m.Subject)) * separators
}

// Stats returns the current counts.
func (q *Queue) Stats() QueueStats {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.stats
	s.Messages, s.NonRedeliverable = len(q.waiting), CountNonRedeliverable(q.waiting)
	return s
}

// CountNonRedeliverable counts the messages that will not be resent.
func CountNonRedeliverable(messages []Message) int {
	n := 0
	for i := range messages {
		if !messages[i].Redeliverable() {
			n++
		}
	}
	return n
}

package source

import (
	"bytes"
	"slices"
	"sync"
)

// A Queue holds what has arrived until the writer takes it. Any goroutine may push; the writer takes.
type Queue struct {
	limit int // bytes

	// Ready holds a token while there may be something to take.
	Ready chan struct{}
	freed chan struct{} // likewise after something was taken

	mu      sync.Mutex
	waiting []Message      // the oldest first
	taken   int            // messages before waiting[0] since the queue was last empty
	last    map[string]int // by subject, where its last batch stands, counted like taken
	stats   QueueStats     // but for Messages and Foreign
}

// QueueStats count messages.
type QueueStats struct {
	Messages int // that wait
	Foreign  int // of these, those that no publisher sends again
	Bytes    int // that all of them take in memory

	// What was not taken because the queue was full.
	RefusedBatches uint64 // they are sent again
	RefusedForeign uint64 // they are lost
}

// NewQueue makes a queue that refuses messages when it holds more than limit bytes.
func NewQueue(limit int) *Queue {
	return &Queue{limit: limit, Ready: make(chan struct{}, 1), freed: make(chan struct{}, 1), last: map[string]int{}}
}

// Push adds a message, which must not change any more. A full queue refuses it.
//
// While nothing can be committed (a full disk), publishers send the same batch again and again. It is kept once, with
// the address where its publisher awaits the answer now.
func (q *Queue) Push(m Message) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if m.Batch && m.Reply != "" {
		if at, ok := q.last[m.Subject]; ok && at >= q.taken && q.waiting[at-q.taken].Header == m.Header {
			old := &q.waiting[at-q.taken]
			q.stats.Bytes += len(m.Reply) - len(old.Reply)
			old.Reply = m.Reply
			return
		}
	}
	switch {
	case q.stats.Bytes+m.size() <= q.limit:
		if m.Batch && m.Reply != "" {
			q.last[m.Subject] = q.taken + len(q.waiting)
		}
		q.addLocked(m)
	case m.Resent():
		q.stats.RefusedBatches++
	default:
		q.stats.RefusedForeign++
	}
}

func (q *Queue) addLocked(m Message) {
	q.waiting = append(q.waiting, m)
	q.stats.Bytes += m.size()
	signal(q.Ready)
}

// pushStored adds a message of a stream. The source has waited for room, so nothing is refused.
func (q *Queue) pushStored(m Message) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.addLocked(m)
}

// awaitRoom returns when fewer bytes wait than max, or stop is closed.
func (q *Queue) awaitRoom(max int, stop <-chan struct{}) {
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
	q.waiting, q.taken, q.stats.Bytes = nil, 0, 0
	clear(q.last)
	signal(q.freed)
}

// unshift puts messages back in front of all others, the oldest first.
func (q *Queue) unshift(messages []Message) {
	if len(messages) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range messages {
		q.stats.Bytes += messages[i].size()
	}
	q.waiting, q.taken = slices.Concat(messages, q.waiting), 0
	clear(q.last) // the places have changed; at worst a batch is kept twice
	signal(q.Ready)
}

// Take appends to dst the oldest messages, as many as fit into max bytes, decoded, and at least one if there is
// any. What is left leaves its token in Ready.
func (q *Queue) Take(dst []Message, max int) []Message {
	q.mu.Lock()
	defer q.mu.Unlock()
	n, size := 0, 0
	for ; n < len(q.waiting); n++ {
		m := &q.waiting[n]
		size += m.size() + m.growth()
		if n > 0 && size > max {
			break
		}
		q.stats.Bytes -= m.size()
	}
	dst = append(dst, q.waiting[:n]...)
	clear(q.waiting[:n])
	q.waiting, q.taken = q.waiting[n:], q.taken+n
	if len(q.waiting) == 0 {
		q.waiting, q.taken = nil, 0
		clear(q.last)
	} else {
		signal(q.Ready)
	}
	signal(q.freed)
	return dst
}

// growth bounds what writing a message adds to its size. Each record of a foreign one gets a time and an identity, and
// may be as short as "{}".
func (m *Message) growth() int {
	if m.Batch {
		return m.Decoded
	}
	return (128 + len(m.Subject)) * (bytes.Count(m.Data, []byte("\n")) + bytes.Count(m.Data, []byte(",")) + bytes.Count(m.Data, []byte("{")))
}

// Stats are the numbers now.
func (q *Queue) Stats() QueueStats {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.stats
	s.Messages, s.Foreign = len(q.waiting), Foreign(q.waiting)
	return s
}

// Foreign counts the messages that no publisher sends again.
func Foreign(messages []Message) int {
	n := 0
	for i := range messages {
		if !messages[i].Resent() {
			n++
		}
	}
	return n
}

// signal leaves a token in a channel that has room for one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

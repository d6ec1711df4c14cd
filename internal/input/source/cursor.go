package source

import "github.com/nats-io/nats.go/jetstream"

// A cursor is how far the collector has read and committed a stream. Stream.mu guards it.
//
//	event                                   read            committed         generation  verified
//	the start                               the journal's   the journal's
//	a read begins (findResumeSeq)                                                         true
//	  and the stream is not as it was left  where it reads  where it reads    +1          true
//	a message is queued                     the message's
//	messages are committed                                  the last one's
//	a commit fails (Rewind)                 the journal's   the journal's     +1          false
//	a partner's position is further on      just before it  just before it    +1
//	a read ends                                                                           false
//
// Rewind uses start if the journal has no position yet. After a failover, the partner's last message is read again if
// it still exists; see skipPartnerMessages.
//
// A message of an earlier generation is not queued, and its commit does not move the cursor.
type cursor struct {
	start      Position // the position at the collector's start
	read       Position // the position of the last message in the queue, or before it
	committed  Position // the position of the last message committed
	generation int      // counts the jumps; each message carries the generation in which it was read
	verified   bool     // read and committed are known to refer to the stream that now has the name

	purgedTail        seqRange // the newest messages, if they were purged unread; committed never gets past them
	afterFailoverSkip bool     // the next message that is queued follows those of a failover partner
}

// A seqRange is the seqs greater than after, up to and including last.
type seqRange struct{ after, last uint64 }

// jumpTo moves the cursor, and outdates all messages that were read before.
func (c *cursor) jumpTo(at Position) {
	c.generation++
	c.read = at
	c.committed = at
}

// hasCommittedAll reports whether the stream that info describes has no message left to commit.
func (c *cursor) hasCommittedAll(info *jetstream.StreamInfo) bool {
	if !c.verified {
		return false
	}
	if info.State.Msgs == 0 {
		return true
	}
	seq := c.committed.Seq
	if seq == c.purgedTail.after {
		seq = c.purgedTail.last
	}
	return info.State.LastSeq <= seq && info.Created.Equal(c.committed.Created)
}

// startCursorAt sets the position from which the first read resumes.
func (s *Stream) startCursorAt(at Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursor.start = at
	s.cursor.read = at
	s.cursor.committed = at
}

func (s *Stream) copyCursor() cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cursor
}

package source

import (
	"context"
	"errors"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// This file divides one stream between the logs of a failover pair. The active collector purges up to its own log's position
// alone, and always writes its mark first. So a mark at N guarantees that each message up to N is in one of the logs, or that
// one of them has reported the gap. A collector that takes over continues at the highest mark. Messages that are missing beyond
// it are a gap, as for any collector.

var errOvertaken = errors.New("another collector has already written the next messages")

// partnerSeq returns the highest mark of the other logs; 0 without failover.
func (s *Stream) partnerSeq(ctx context.Context) (seq uint64, err error) {
	if !s.Failover {
		return 0, nil
	}
	consumers, err := s.consumers(ctx)
	eachMark(consumers, func(name string, mark map[string]string) {
		if theirs, _ := strconv.ParseUint(mark[markAt], 10, 64); name != s.marks.name {
			seq = max(seq, theirs)
		}
	})
	return seq, err
}

// skipPartnerMessages moves the position past the messages that other logs hold. info must have been fetched before the call;
// otherwise it could show a purge that is newer than the marks.
func (s *Stream) skipPartnerMessages(ctx context.Context, info *jetstream.StreamInfo) error {
	partnerSeq, err := s.partnerSeq(ctx)
	if partnerSeq == 0 || err != nil {
		return err
	}
	// Read the last of those messages again, if it still exists: only a commit allows a purge, and a full stream gets no new
	// message.
	to := max(min(partnerSeq, info.State.LastSeq+1)-1, min(partnerSeq, streams.Removed(info.State)))
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.at.Stream != "" && (s.at.Stream != s.Name || !s.at.Created.Equal(info.Created)):
		s.skipped = true // locate reports the change, and reads from the first message that the others have left
	case to > s.at.Seq:
		s.reading++
		s.at = Position{Stream: s.Name, Created: info.Created, Seq: to}
		s.done, s.skipped = s.at, true
	}
	return nil
}

// checkOvertaken is called when the reader finds messages missing from seq on. The partner may have purged them while this
// collector was frozen. located is true if nothing was read since locate.
func (s *Stream) checkOvertaken(ctx context.Context, seq uint64, located bool) error {
	if s.Failover && !located {
		return errOvertaken // locate decides, and waits if the cluster cannot list a mark at the moment
	}
	partnerSeq, err := s.partnerSeq(ctx)
	if err == nil && partnerSeq >= seq {
		return errOvertaken
	}
	return err
}

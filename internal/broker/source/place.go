package source

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// This file answers: is the stream the one that the log files know, and does it still hold what comes next?

// found is the stream as it is now, beside the position that the log files know.
type found struct {
	known       Position // of the last message that was read
	name        string
	created     time.Time
	first, last uint64    // that the stream holds; first is last+1 when it holds nothing
	stored      time.Time // when the message was stored that has the known one's seq; zero: there is none
}

// next decides from where to read. A reason says that the stream is not as it was left, and missed how many messages
// were deleted and never read. Then it is read from its start, and the writer drops what the log files hold already: a batch is
// known by its run and seqs, whatever its place in the stream.
func (f found) next() (from uint64, reason string, missed uint64) {
	at := f.known
	switch {
	case at.Stream == "": // the first time
		return f.first, "", 0
	case at.Stream != f.name:
		return f.first, "it is another stream than before", 0
	case !at.Created.Equal(f.created):
		return f.first, "it was deleted and made anew", 0
	case f.last < at.Seq:
		return f.first, "it has lost its end", 0
	case f.first > at.Seq+1:
		return f.first, "messages were purged before they were read", f.first - at.Seq - 1
	case f.first == at.Seq+1 || at.Time.IsZero():
		return at.Seq + 1, "", 0 // the known message is purged: nothing to compare
	case f.stored.IsZero():
		return f.first, "the last message known is gone from its middle", 0
	case !f.stored.Equal(at.Time):
		// Damage took its end, and new messages got the seqs of those that were lost.
		return f.first, "it gives other messages the numbers of known ones", 0
	}
	return at.Seq + 1, "", 0
}

// streamChanged is the message of the record that reports a gap.
const streamChanged = "the stream is not as the log left it; reading what it holds"

// settle is how long a cluster's stream must seem to be another one before that is believed.
const settle = 15 * time.Second

// place finds out from where to read on, and reports when that is not where the log files left off.
func (s *Stream) place(ctx context.Context, info *jetstream.StreamInfo) (from uint64, reading int, err error) {
	s.mu.Lock()
	at, reading := s.at, s.reading
	s.mu.Unlock()
	f := found{known: at, name: info.Config.Name, created: info.Created, first: info.State.FirstSeq, last: info.State.LastSeq}
	if info.State.Msgs == 0 {
		f.first = f.last + 1
	}
	if f.first <= at.Seq && at.Seq <= f.last {
		if f.stored, err = s.storedAt(ctx, at.Seq); err != nil {
			return 0, 0, err
		}
	}
	from, reason, missed := f.next()
	if reason != "" && info.Cluster != nil && len(info.Cluster.Replicas) > 0 {
		// A server that is cut off from the others takes itself for the stream's leader for some 10 seconds more, and
		// does not know what they have stored and deleted since.
		if s.doubted.IsZero() {
			s.doubted = time.Now()
		}
		if time.Since(s.doubted) < settle {
			return 0, 0, errDoubted
		}
	}
	s.mu.Lock()
	if s.reading != reading {
		s.mu.Unlock()
		return 0, 0, errRewound
	}
	if reason != "" {
		s.reading++
		s.at = Position{Stream: f.name, Created: f.created, Seq: from - 1}
		s.done, s.purgedEnd = s.at, span{}
	}
	s.placed, reading = true, s.reading
	s.mu.Unlock()
	if reason != "" {
		fields := []any{"stream", f.name, "reason", reason, "first", f.first, "last", f.last, "log_at", at.Seq}
		if missed > 0 {
			fields = append(fields, "missed", missed)
		}
		s.Gap(missed, reason)
		s.Report(streamChanged, fields...)
	}
	return from, reading, nil
}

// storedAt is when the message of a seq was stored; zero when there is none.
func (s *Stream) storedAt(ctx context.Context, seq uint64) (time.Time, error) {
	at, stored, err := s.first(ctx, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: seq})
	if at != seq {
		return time.Time{}, err
	}
	return stored, err
}

// first gives the seq and time of the message with which a consumer would begin; zero when there is none. Only its headers
// are read: it may be long.
func (s *Stream) first(ctx context.Context, config jetstream.ConsumerConfig) (seq uint64, stored time.Time, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("look at a message of the stream: %w", err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	config.HeadersOnly = true
	c, err := s.consumer(ctx, config)
	if err != nil {
		return 0, time.Time{}, err
	}
	defer s.forget(c)
	if c.CachedInfo().NumPending == 0 {
		return 0, time.Time{}, nil
	}
	batch, err := c.Fetch(1, jetstream.FetchContext(ctx))
	if err != nil {
		return 0, time.Time{}, err
	}
	m, ok := <-batch.Messages()
	if !ok {
		return 0, time.Time{}, cmp.Or(batch.Error(), context.DeadlineExceeded)
	}
	meta, err := m.Metadata()
	if err != nil {
		return 0, time.Time{}, err
	}
	return meta.Sequence.Stream, meta.Timestamp.UTC(), nil
}

package source

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// streamChanged is the message of the record that reports a gap.
const streamChanged = "the stream is not as the log left it; reading what it holds"

// locate returns the seq from which to resume reading, and reports a gap if that is not where the log files left off.
func (s *Stream) locate(ctx context.Context, info *jetstream.StreamInfo) (from uint64, reading int, err error) {
	if err := s.skipPartnerMessages(ctx, info); err != nil {
		return 0, 0, err
	}
	s.mu.Lock()
	at, reading := s.at, s.reading
	s.mu.Unlock()
	p, err := s.locator.Locate(streams.Position(at), info, func(seq uint64) (time.Time, error) { return s.storedAt(ctx, seq) })
	if err != nil {
		return 0, 0, err
	}
	from, reason, missed := p.From, p.Reason, p.Missed
	s.mu.Lock()
	if s.reading != reading {
		s.mu.Unlock()
		return 0, 0, errRewound
	}
	if reason != "" {
		s.reading++
		s.at = Position{Stream: info.Config.Name, Created: info.Created, Seq: from - 1}
		s.done, s.purgedEnd = s.at, span{}
		if missed == 0 {
			s.replaced = time.Now()
		}
	}
	s.located, reading = true, s.reading
	s.mu.Unlock()
	if reason != "" {
		fields := []any{"stream", info.Config.Name, "reason", reason, "first", from, "last", info.State.LastSeq, "log_at", at.Seq}
		if missed > 0 {
			fields = append(fields, "missed", missed)
		}
		s.Gap(missed, reason)
		s.Report(streamChanged, fields...)
	}
	return from, reading, nil
}

// storedAt returns when the message with this seq was stored, or zero if there is none.
func (s *Stream) storedAt(ctx context.Context, seq uint64) (time.Time, error) {
	at, stored, err := s.first(ctx, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: seq})
	if at != seq {
		return time.Time{}, err
	}
	return stored, err
}

// first returns the seq and time of the first message that a consumer with this config would get, or zero if there is none. It
// reads only the headers, because the message may be large.
func (s *Stream) first(ctx context.Context, config jetstream.ConsumerConfig) (seq uint64, stored time.Time, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("read a message header from the stream: %w", err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	config.HeadersOnly = true
	c, err := s.consumer(ctx, config)
	if err != nil {
		return 0, time.Time{}, err
	}
	defer s.deleteConsumer(c)
	return streams.First(ctx, c)
}

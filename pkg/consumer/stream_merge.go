package consumer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// A run whose partition has moved is in two streams. Were its later part taken first, the earlier one would be dropped as
// resent. So messages are taken by the time they were stored, and a batch that does not continue its run waits until
// no other stream has anything older. A handover pauses for longer than the servers' clocks may differ.

// mergeTimeout is how long a stalled stream holds up the others.
const mergeTimeout = 30 * time.Second

// next returns the next part, of the next message where the last has been taken. Only the reader calls it.
func (s *stream) next(ctx context.Context) (part, error) {
	var held time.Time // since when a batch waits for another stream
	for len(s.ready) == 0 {
		if s.life.Err() != nil {
			return part{}, errClosed
		}
		if s.current != nil {
			s.current.done()
			s.current = nil
		}
		c, err := s.choose()
		if err != nil || c.gap != nil {
			return part{gap: c.gap}, err
		}
		var again <-chan time.Time
		if c.head != nil {
			if len(c.idle) == 0 || s.tracker.continues(c.head.message) || !mayHavePending(ctx, c.idle) {
				held = time.Time{}
				s.take(c)
				continue
			}
			if held.IsZero() {
				held = time.Now()
			} else if time.Since(held) > mergeTimeout {
				s.take(c)
				return part{gap: &Gap{Err: fmt.Errorf("a stream is stalled: earlier records on %s may be missed", c.head.subject)}}, nil
			}
			again = time.After(retryAfter / 4)
		}
		select {
		case <-s.wake:
		case <-again:
		case <-s.life.Done():
		case <-ctx.Done():
			return part{}, ctx.Err()
		}
	}
	p := s.ready[0]
	s.ready = s.ready[1:]
	return p, nil
}

func (s *stream) take(c choice) {
	s.current = c.feed
	s.tracker.take(c.head.message)
	for i, p := range s.ready {
		s.ready[i] = c.feed.taken.trim(p)
	}
}

// A choice is a gap, or the oldest message that the feeds have ready, or neither.
type choice struct {
	gap  *Gap
	feed *feed
	head *pulled
	idle []*feed // that have nothing ready
}

func (s *stream) choose() (c choice, _ error) {
	feeds := s.allFeeds()
	for _, f := range feeds {
		head, gap, err := f.peek()
		switch {
		case gap != nil:
			return choice{gap: gap}, nil
		case errors.Is(err, errClosed):
			return choice{}, errClosed
		case err != nil:
			if !errors.Is(err, jetstream.ErrStreamNotFound) {
				return choice{}, fmt.Errorf("read stream %s: %w", f.name, err)
			}
			s.drop(f) // of a retired collector, presumably
			return choice{gap: &Gap{Err: fmt.Errorf("stream %s was deleted, with anything that this consumer had not read", f.name)}}, nil
		case head == nil:
			c.idle = append(c.idle, f)
			continue
		}
		if c.head == nil || head.at.Before(c.head.at) {
			c.feed, c.head = f, head
		}
	}
	return c, nil
}

// mayHavePending reports whether one of the feeds may have a message on its way.
func mayHavePending(ctx context.Context, feeds []*feed) bool {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	for _, f := range feeds {
		f.mu.Lock()
		got, arrived := f.got, f.head != nil
		f.mu.Unlock()
		if arrived {
			return true
		}
		_, err := f.stream.GetMsg(ctx, got+1, jetstream.WithGetMsgSubject(f.subject))
		if !errors.Is(err, jetstream.ErrMsgNotFound) && !errors.Is(err, jetstream.ErrStreamNotFound) {
			return true
		}
	}
	return false
}

// continues reports whether nothing of the message's run can be missing before it.
func (t *tracker) continues(m message) bool {
	b, err := wire.ParseBatch(m.header)
	if err != nil || t.shared || b.First == 1 {
		return true
	}
	known := t.runs[b.Run]
	return known != nil && b.First <= known.Value.(*run).last+1
}

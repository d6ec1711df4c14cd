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

const (
	// mergeTimeout is how long a stalled stream holds up the others.
	mergeTimeout = 30 * time.Second
	// mergeRecheck is how often a waiting batch asks whether the other streams still have something older.
	mergeRecheck = 250 * time.Millisecond
)

// next returns the next item. When those of the current message are used up, it processes the oldest message of all streams.
// Only the reader calls it.
func (s *streamSource) next(ctx context.Context) (item, error) {
	var stall stallTimer
	for len(s.pendingItems) == 0 {
		if s.ctx.Err() != nil {
			return item{}, errClosed
		}
		s.finishCurrent()
		c, err := s.nextCandidate()
		if err != nil || c.gap != nil {
			s.autosave.isDue = true
			return item{gap: c.gap}, err
		}
		switch {
		case c.head == nil:
			err = s.awaitMessage(ctx, nil)
		case s.mustWait(ctx, c):
			stall.advance()
			if stall.waited > mergeTimeout {
				s.process(c)
				return item{gap: &Gap{Err: fmt.Errorf("a stream is stalled: earlier records on %s may be missed", c.head.subject)}}, nil
			}
			err = s.awaitMessage(ctx, time.After(mergeRecheck))
		default:
			stall = stallTimer{}
			s.process(c)
		}
		if err != nil {
			return item{}, err
		}
	}
	p := s.pendingItems[0]
	s.pendingItems = s.pendingItems[1:]
	return p, nil
}

// A stallTimer measures how long a batch has waited for another stream.
type stallTimer struct {
	waited     time.Duration
	advancedAt time.Time // zero before the first wait
}

// advance adds the time since the last call, up to requestTimeout. Any more is due to a slow link, not to a stalled stream.
func (t *stallTimer) advance() {
	if !t.advancedAt.IsZero() {
		t.waited += min(time.Since(t.advancedAt), requestTimeout)
	}
	t.advancedAt = time.Now()
}

// finishCurrent releases the message whose items have all been returned, if there is one.
func (s *streamSource) finishCurrent() {
	if s.current != nil {
		s.current.finishHead(s.currentAwaitsCommit)
		s.current = nil
		s.saveEarly()
	}
}

// mustWait reports whether another stream may still deliver an earlier part of the candidate's run.
func (s *streamSource) mustWait(ctx context.Context, c mergeCandidate) bool {
	return len(c.idleFeeds) > 0 && !s.tracker.isContiguous(c.head.message) && s.mayHavePending(ctx, c.idleFeeds)
}

// awaitMessage waits until a feed has news, recheck fires, or the source is closed. It fails only if ctx ends.
func (s *streamSource) awaitMessage(ctx context.Context, recheck <-chan time.Time) error {
	select {
	case <-s.wake:
	case <-recheck:
	case <-s.ctx.Done():
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

func (s *streamSource) process(c mergeCandidate) {
	s.current = c.feed
	// A message that yields nothing needs no commit, unless it is an uncommitted one that the tracker drops as a repeat.
	s.currentAwaitsCommit = c.head.isRedelivery && s.hasUncommitted.Load()
	if c.head.wasHandled {
		return
	}
	s.tracker.process(c.head.message)
	for i, p := range s.pendingItems {
		s.pendingItems[i] = c.feed.inheritedPartial.trimHandled(p, c.feed.kind())
	}
}

// A mergeCandidate is a gap, or the oldest message that the feeds have ready, or neither.
type mergeCandidate struct {
	gap       *Gap
	feed      *feed
	head      *pulledMessage
	idleFeeds []*feed // that have nothing ready
}

func (s *streamSource) nextCandidate() (c mergeCandidate, _ error) {
	feeds := s.allFeeds()
	for _, f := range feeds {
		head, gap, err := f.poll()
		switch {
		case gap != nil:
			return mergeCandidate{gap: gap}, nil
		case errors.Is(err, errClosed):
			return mergeCandidate{}, errClosed
		case err != nil:
			if !errors.Is(err, jetstream.ErrStreamNotFound) {
				return mergeCandidate{}, fmt.Errorf("read stream %s: %w", f.name, err)
			}
			s.removeFeed(f) // of a retired collector, presumably
			return mergeCandidate{gap: &Gap{Err: fmt.Errorf("stream %s was deleted, with anything that this consumer had not read",
				f.name)}}, nil
		case head == nil:
			c.idleFeeds = append(c.idleFeeds, f)
			continue
		}
		if c.head == nil || head.at.Before(c.head.at) {
			c.feed = f
			c.head = head
		}
	}
	return c, nil
}

// mayHavePending reports whether one of the feeds may have a message on its way.
func (s *streamSource) mayHavePending(ctx context.Context, feeds []*feed) bool {
	ctx, cancel := s.withTimeout(ctx, requestTimeout)
	defer cancel()
	for _, f := range feeds {
		f.mu.Lock()
		pulledSeq := f.pulledSeq
		arrived := f.head != nil
		f.mu.Unlock()
		if arrived {
			return true
		}
		_, err := f.stream.GetMsg(ctx, pulledSeq+1, jetstream.WithGetMsgSubject(f.subject))
		if !errors.Is(err, jetstream.ErrMsgNotFound) && !errors.Is(err, jetstream.ErrStreamNotFound) {
			return true
		}
	}
	return false
}

// isContiguous reports whether nothing of the message's run can be missing before it.
func (t *tracker) isContiguous(m message) bool {
	b, err := wire.ParseBatch(m.header)
	if err != nil || t.inConsumerGroup || b.First == 1 {
		return true
	}
	known := t.runs[b.Run]
	return known != nil && b.First <= known.Value.(*runState).lastSeq+1
}

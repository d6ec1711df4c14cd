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

// next returns the next item, of the next message where the last has been taken. Only the reader calls it.
func (s *streamSource) next(ctx context.Context) (item, error) {
	var waited time.Duration // by a batch, for another stream
	var checkedAt time.Time  // when waited was last updated; zero if no batch waits
	for len(s.pendingItems) == 0 {
		if s.ctx.Err() != nil {
			return item{}, errClosed
		}
		if s.current != nil {
			s.current.finishHead(s.currentAwaitsCommit)
			s.current = nil
			s.saveEarly()
		}
		c, err := s.nextCandidate()
		if err != nil || c.gap != nil {
			s.autosave.isDue = true
			return item{gap: c.gap}, err
		}
		var retry <-chan time.Time
		if c.head != nil {
			if len(c.idleFeeds) == 0 || s.tracker.isContiguous(c.head.message) || !s.mayHavePending(ctx, c.idleFeeds) {
				waited = 0
				checkedAt = time.Time{}
				s.process(c)
				continue
			}
			if !checkedAt.IsZero() {
				waited += min(time.Since(checkedAt), requestTimeout) // the rest is a slow link, not a stalled stream
			}
			checkedAt = time.Now()
			if waited > mergeTimeout {
				s.process(c)
				return item{gap: &Gap{Err: fmt.Errorf("a stream is stalled: earlier records on %s may be missed", c.head.subject)}}, nil
			}
			retry = time.After(retryInterval / 4)
		}
		select {
		case <-s.wake:
		case <-retry:
		case <-s.ctx.Done():
		case <-ctx.Done():
			return item{}, ctx.Err()
		}
	}
	p := s.pendingItems[0]
	s.pendingItems = s.pendingItems[1:]
	return p, nil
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

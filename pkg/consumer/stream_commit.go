package consumer

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// markYielded is called before the reader gets a record or a gap.
func (s *streamSource) markYielded() {
	s.yielded.Add(1)
	if s.cfg.ManualCommit {
		s.hasUncommitted.Store(true)
		s.currentAwaitsCommit = true
	}
}

// progress returns the value of streams.ProgressKey. It counts a receiver's acknowledgements too, since the loop stands
// still while a slow receiver empties the pipe between them.
func (s *streamSource) progress() string {
	count := s.yielded.Load()
	if s.window != nil {
		count += s.window.Acked()
	}
	return strconv.FormatUint(count, 10)
}

// commit saves the checkpoints after all that the reader has taken. at is its position in the last item.
func (s *streamSource) commit(ctx context.Context, at itemPosition) error {
	var partial runSeq
	switch {
	case s.current == nil:
	case at.isEnd && len(s.pendingItems) == 0:
		s.current.finishHead(true)
		s.current = nil
	default:
		partial = at.passed
	}
	s.itemProgress.markCommitted()
	s.hasUncommitted.Store(false)
	s.currentAwaitsCommit = false
	feeds := s.allFeeds()
	for _, f := range feeds {
		f.markCommitted(partial)
	}
	for _, f := range feeds {
		if err := f.saveCommit(ctx); err != nil {
			return fmt.Errorf("stream %s: %w", f.name, err)
		}
	}
	return nil
}

// markCommitted records a commit in this process. If saving it fails, the next checkpoint makes up for that.
func (f *feed) markCommitted(partial runSeq) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.markHandledLocked()
	f.committedAcks = append(f.committedAcks, f.uncommittedAcks...)
	f.uncommittedAcks = nil
	f.setUnsavedPartialLocked(partial)
}

// saveCommit is the part of saveCheckpoint for which the reader waits. It usually takes a durable reader one round
// trip, and a member two.
func (f *feed) saveCommit(ctx context.Context) error {
	ctx, cancel := f.source.withTimeout(ctx, checkpointTimeout)
	defer cancel()
	if err := f.lockCheckpoint(ctx); err != nil {
		return err
	}
	defer f.unlockCheckpoint()
	if f.kind().redelivers() {
		if _, err := f.fetchSameStream(ctx); err != nil {
			return err
		}
		if err := f.ackCommitted(ctx); err != nil {
			return err
		}
	}
	if f.kind() == groupMember { // its acknowledgements are its position
		return nil
	}
	mayHaveChanged := f.otherProcess != "" || time.Since(f.holderFetchedAt) > 2*checkpointEvery
	if mayHaveChanged || f.currentCursor().ctx.Err() != nil {
		if err := f.refresh(ctx); err != nil {
			return err
		}
	}
	return f.writeCheckpoint(ctx)
}

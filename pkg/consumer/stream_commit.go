package consumer

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// partialCommitKey returns the metadata key for how far a commit reached into an unfinished message, as "RUN:SEQ". A
// group has its own, since a member of an earlier release would apply the other to the whole run.
func (k readerKind) partialCommitKey() string {
	if k == groupMember {
		return "logbraid-member-taken"
	}
	return "logbraid-taken"
}

// savedPartialCommit returns what the holder has under that key.
func (f *feed) savedPartialCommit() runSeq {
	return parseRunSeq(f.holder.Config.Metadata[f.kind().partialCommitKey()])
}

// A runSeq identifies the records of a run up to a seq.
type runSeq struct {
	run string
	seq uint64
}

func parseRunSeq(text string) runSeq {
	run, number, _ := strings.Cut(text, ":")
	seq, _ := strconv.ParseUint(number, 10, 64) // 0 skips nothing
	return runSeq{run, seq}
}

func (r runSeq) String() string { return r.run + ":" + strconv.FormatUint(r.seq, 10) }

// trimCommitted removes those records from an item. A member's commit says nothing of the run's earlier messages.
func (r runSeq) trimCommitted(p item, kind readerKind) item {
	sameRun := r.run != "" && p.gap == nil && p.run.id.Run == r.run
	ofOtherMember := kind == groupMember && p.lastSeq < r.seq
	if !sameRun || ofOtherMember || p.prevSeq >= r.seq {
		return p
	}
	p.lines, p.count = wire.LinesAfter(p.lines, r.seq)
	p.prevSeq = min(r.seq, p.lastSeq)
	return p
}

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

// commit saves the checkpoints after all that the reader has taken. rest is what it has left of the last item.
func (s *streamSource) commit(ctx context.Context, rest item) error {
	var partial runSeq
	switch {
	case s.current == nil:
	case len(rest.lines) == 0 && len(s.pendingItems) == 0:
		s.current.finishHead(true)
		s.current = nil
	case rest.gap == nil && rest.run != nil:
		partial = runSeq{rest.run.id.Run, rest.prevSeq}
	}
	s.itemProgress.reset()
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
	if partial.run != "" {
		f.unsavedPartial = partial
	}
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

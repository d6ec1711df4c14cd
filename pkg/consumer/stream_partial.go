package consumer

import (
	"strconv"
	"strings"
	"sync"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/readahead"
)

// A checkpoint counts whole messages, but one message may take a reader longer than its process lives. So the checkpoint is
// saved with a partial position: the run and seq up to which the unfinished message is handled. The next process gets that
// message again, and skips those records. A partial position passes through four stages:
//
//	stage      kept in                    gets there when                    by
//	handled    streamSource.itemProgress  the loop passes a record           itemProgress.markHandled, addSent
//	unsaved    feed.unsavedPartial        a checkpoint or a commit begins    feed.setUnsavedPartialLocked
//	saved      the holder's metadata      the next checkpoint is written     feed.writeCheckpoint
//	inherited  feed.inheritedPartial      the next process starts            feed.attach; runSeq.trimHandled applies it
//
// A commit takes its position from the loop, and so skips the first stage. With ManualCommit or in a group, only a commit
// sets a partial position. A Durable reader's commit writes the checkpoint itself. A member's leaves that to the next
// periodic checkpoint, or to Close.

// A runSeq identifies the records of a run up to a seq. The zero value identifies none.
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

// An itemPosition is a place in an item.
//
// Foreign records have no seqs, so their message is repeated whole unless the loop has finished it.
type itemPosition struct {
	passed runSeq // the records before it; zero in a gap, and in foreign records, which have no seqs
	isEnd  bool   // no line of the item follows
}

// position returns where the loop is in an item, from which it removes each line that it takes.
func (it *item) position() itemPosition {
	at := itemPosition{isEnd: len(it.lines) == 0}
	if it.gap == nil && it.run != nil && it.run.id.Run != "" {
		at.passed = runSeq{it.run.id.Run, it.prevSeq}
	}
	return at
}

// An itemProgress is how far the current item is handled. The loop updates it, and any goroutine may read it.
//
// With a window, the loop sends values (records and gaps) ahead to a receiver, whose acknowledgements decide what is handled.
type itemProgress struct {
	window    *readahead.Window // nil unless another process handles the records
	autosaves bool              // each checkpoint includes the progress: the reader is Durable, without ManualCommit

	mu            sync.Mutex
	positions     []itemPosition // at the last markHandled, and after each value that was sent since
	sentBefore    uint64         // the window's count at positions[0]
	aheadOfCommit bool           // markHandled was called since the start, and since the last commit
}

// markHandled records that everything before a position is handled.
func (p *itemProgress) markHandled(at itemPosition) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.positions = append(p.positions[:0], at)
	p.aheadOfCommit = true
	if p.window != nil {
		p.sentBefore = p.window.Sent()
	}
}

// addSent records the position after the next value in the window.
func (p *itemProgress) addSent(at itemPosition) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.positions = append(p.positions, at)
}

// markCommitted keeps later checkpoints from replacing a commit's position with an older one.
func (p *itemProgress) markCommitted() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.aheadOfCommit = false
}

// beforeLast returns the position before the last n values that were sent.
func (p *itemProgress) beforeLast(n int) itemPosition {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.positions[len(p.positions)-1-n]
}

// toSave returns the partial position for a checkpoint, or zero if that is to save none.
func (p *itemProgress) toSave() runSeq {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.autosaves || !p.aheadOfCommit {
		return runSeq{}
	}
	acked := 0
	if p.window != nil {
		acked = min(int(p.window.Acked()-p.sentBefore), len(p.positions)-1)
	}
	return p.positions[acked].passed
}

// setUnsavedPartialLocked makes the next checkpoints save a partial position. It ignores a zero one.
func (f *feed) setUnsavedPartialLocked(partial runSeq) {
	if partial.run != "" {
		f.unsavedPartial = partial
	}
}

// confirmPartialLocked stops saving a partial position once a fetched holder shows it. A successful update is not enough: in a
// cluster, a follower may confirm one that the leader does not show yet.
func (f *feed) confirmPartialLocked() {
	if f.savedPartial() == f.unsavedPartial {
		f.unsavedPartial = runSeq{}
	}
}

// partialKey returns the metadata key for the partial position. A group has its own, since its position covers
// only one message, and not the whole run.
func (k readerKind) partialKey() string {
	if k == groupMember {
		return "logbraid-member-taken"
	}
	return "logbraid-taken"
}

// savedPartial returns the partial position in the holder's metadata.
func (f *feed) savedPartial() runSeq {
	return parseRunSeq(f.holder.Config.Metadata[f.kind().partialKey()])
}

// trimHandled removes the records up to r from an item. In a group, the run's earlier messages stay whole: they may have gone
// to another member.
func (r runSeq) trimHandled(p item, kind readerKind) item {
	sameRun := r.run != "" && p.gap == nil && p.run.id.Run == r.run
	ofOtherMember := kind == groupMember && p.lastSeq < r.seq
	if !sameRun || ofOtherMember || p.prevSeq >= r.seq {
		return p
	}
	p.lines, p.count = wire.LinesAfter(p.lines, r.seq)
	p.prevSeq = min(r.seq, p.lastSeq)
	return p
}

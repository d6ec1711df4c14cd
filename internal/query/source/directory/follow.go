package directory

import (
	"bytes"
	"context"
	"math"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// maxDoneHeads is how many finished files a follower remembers. One would suffice if files were always deleted oldest first.
const maxDoneHeads = 8

// markDone records that a follower need not read a file again. It stores the file's head, which survives renaming and
// compression.
func (r *reader) markDone(p logfile.File) {
	if r.Wait != nil {
		r.markHeadDone(doneHead{hash: p.Head()})
	}
}

// A doneHead identifies a finished file.
type doneHead struct {
	hash uint32
	// emptied is set if the file was truncated to nothing. Only another program's copy is then the same file. After a rollback,
	// the writer may begin a longer file with the same line.
	emptied bool
}

func (r *reader) markHeadDone(head doneHead) {
	if head.hash != 0 && !slices.Contains(r.doneHeads, head) {
		r.doneHeads = append(r.doneHeads[max(0, len(r.doneHeads)-maxDoneHeads):], head)
	}
}

// doneIndex returns the last position of a file in r.doneHeads, or -1.
func (r *reader) doneIndex(p logfile.File) int {
	hash := p.Head()
	for i, head := range slices.Backward(r.doneHeads) {
		if head.hash == hash && (!head.emptied || p.Scheme > layout.SchemeNative) {
			return i
		}
	}
	return -1
}

// readNewFiles reads the files that have appeared since the last listing, or pauses if there are none.
func (r *reader) readNewFiles(ctx context.Context) error {
	all, done, err := logfile.List(r.source.Path)
	if err != nil {
		return err
	}
	defer done()
	if n := logfile.MaxGeneration(all); 0 < n && n < r.rotatedGen {
		r.rotatedGen = 0 // the directory was emptied, and the generations restarted
	}
	unread, offset := r.unreadFiles(all)
	r.resumeOffset = 0
	if !slices.ContainsFunc(unread, func(p logfile.File) bool { return p.ActiveHandle != nil || p.Head() != 0 }) {
		return r.idle()
	}
	lostTrack := len(r.doneHeads) > 0 && len(unread) == len(all) && offset == 0 // every finished file is gone
	if lostTrack && all[0].Scheme > layout.SchemeNative && all[0].Head() != 0 {
		if err := r.reportDeletedFile(); err != nil { // logrotate's names do not show whether a file is missing in between
			return err
		}
	}
	return r.readFiles(ctx, unread, offset, -1)
}

// unreadFiles returns the files after the newest finished one, and the offset at which to start in the first of them.
func (r *reader) unreadFiles(all []logfile.File) ([]logfile.File, int64) {
	for i, p := range slices.Backward(all) {
		at := r.doneIndex(p)
		if p.ActiveHandle != nil || at < 0 {
			continue
		}
		if at == len(r.doneHeads)-1 {
			r.rotatedGen, r.unnumberedFiles = max(r.rotatedGen, p.Generation), 0
			if r.resumeOffset > 0 {
				return all[i:], r.resumeOffset // resume in the copy that logrotate's copytruncate made
			}
		}
		return all[i+1:], 0
	}
	return all, 0
}

// maxRollback bounds how much crash recovery can truncate from a file. It is more than one commit writes.
const maxRollback = 16 << 20

// followActive follows the active file until the writer switches to another file or the file is emptied.
//
// If a collector is killed during a commit, its next start truncates the partial commit and writes the records again,
// possibly in another order. followActive detects this because the bytes before its offset have changed. It then rereads the
// end of the file, and r.Seen suppresses the duplicates.
func (r *reader) followActive(ctx context.Context, p logfile.File, l *logfile.LineReader) error {
	r.unnumberedFiles++
	var head uint32
	emptied := false
	defer func() { r.markHeadDone(doneHead{head, emptied}) }()
	begin, end := p.LineStartAfter(l.In.Offset-maxRollback), logfile.ReadBytesBefore(l.File, l.In.Offset)
	var err error
	if r.Seen != nil {
		err = p.EachRecord(ctx, begin, l.In.Offset, func(line []byte) { r.Seen.Add(line) })
	}
	for err == nil {
		switched := r.writerSwitched(p.ActiveHandle) // check before reading, so that the read below includes the last writes
		at, size := l.In.Offset, p.Size()
		if truncated := !bytes.Equal(end, logfile.ReadBytesBefore(l.File, at)); truncated {
			if head != 0 && head != p.Head() { // the first line changed too, so the file was emptied
				r.resumeOffset = at
				emptied = true
				return nil
			}
			// Crash recovery rolled back a commit. Reread everything that it may have rewritten.
			at = max(min(begin, size), p.LineStartAfter(min(at, size)-maxRollback))
		}
		if head == 0 {
			head = p.Head()
		}
		r.Cursor.HeadHash = head
		noWholeLine := head == 0 && size < layout.MaxLineLen
		switch {
		case !r.Committed:
			r.end = math.MaxInt64
		case noWholeLine || size == at:
			r.end = at // nothing to read, so an idle follower need not read the journal
		default:
			r.end = r.source.committedOffset(p)
		}
		if r.Throttled && size-at > maxBacklog {
			at = p.LineStartAfter(size - maxBacklog/2)
			if err := r.ShowNote(fellBehindNote); err != nil {
				return err
			}
		}
		if at != l.In.Offset {
			end = logfile.ReadBytesBefore(l.File, at)
		}
		l.SetRange(at, math.MaxInt64)
		var atEnd bool
		atEnd, err = r.readTimeSlice(ctx, l)
		if l.In.Offset != at {
			end = append(end[:0], l.LastBytes()...)
		}
		switch {
		case err != nil:
		case !atEnd:
			err = r.nextTimeSlice()
		case switched:
			return nil
		default:
			err = r.idle()
		}
	}
	return err
}

// writerSwitched reports whether the writer has switched from f to another file. A rename does not prove that: the writer
// takes up to a second to notice that another program has renamed its file.
func (r *reader) writerSwitched(f *os.File) bool {
	if layout.SameFile(r.source.Path, f) {
		return false
	}
	all, done, err := logfile.List(r.source.Path)
	if err == nil && len(all) == 0 {
		r.rotatedGen = 0 // the directory was emptied
	}
	defer done()
	if n := logfile.MaxGeneration(all); n > 0 && n != r.rotatedGen {
		return true
	}
	for _, p := range slices.Backward(all) {
		if head := p.Head(); head != 0 {
			return p.ActiveHandle != nil ||
				head != logfile.File{File: layout.File{ActiveHandle: f}}.Head() && r.doneIndex(p) < 0
		}
	}
	return false
}

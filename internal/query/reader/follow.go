package reader

import (
	"bytes"
	"context"
	"io"
	"math"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// maxPassed is how many files a reader recognizes. One would do if files were only ever deleted oldest first.
const maxPassed = 8

// pass notes that a file needs no more reading. It may be renamed and compressed; its first line stays the same.
func (r *reader) pass(p part) {
	if r.wait != nil {
		r.passHead(p.head())
	}
}

func (r *reader) passHead(head uint32) {
	if head != 0 && !slices.Contains(r.passed, head) {
		r.passed = append(r.passed[max(0, len(r.passed)-maxPassed):], head)
	}
}

// newer reads the files that have come since the last listing.
func (r *reader) newer(ctx context.Context) error {
	all, done, err := openParts(r.source.Path)
	if err != nil {
		return err
	}
	defer done()
	if n := newestRotated(all); 0 < n && n < r.rotated {
		r.rotated = 0 // the directory was emptied, and the numbers begin again
	}
	unread, offset := r.unread(all)
	if r.resume = 0; !slices.ContainsFunc(unread, func(p part) bool { return p.Active != nil || p.head() != 0 }) {
		return r.idle()
	}
	if len(unread) == len(all) && offset == 0 && len(r.passed) > 0 && all[0].Scheme > layout.Own && all[0].head() != 0 {
		if err := r.fileDeleted(); err != nil { // logrotate's names do not say whether one lay between
			return err
		}
	}
	return r.parts(ctx, unread, offset, -1)
}

// unread returns the files behind the newest that the reader has passed, and the offset in the first.
func (r *reader) unread(all []part) ([]part, int64) {
	for i, p := range slices.Backward(all) {
		at := slices.Index(r.passed, p.head())
		if p.Active != nil || at < 0 {
			continue
		}
		if at == len(r.passed)-1 {
			if r.rotated, r.unnamed = max(r.rotated, p.Generation), 0; r.resume > 0 {
				return all[i:], r.resume // logrotate's copy
			}
		}
		return all[i+1:], 0
	}
	return all, 0
}

// maxCut is more than one commit writes into a file.
const maxCut = 16 << 20

// growing reads the file that is being written, until the writer has gone on to another or somebody has emptied it.
//
// A collector that was killed in the middle of a commit cuts that off at its next start, and writes the records again, perhaps in
// another order. Then the end of the file is read again, and what was seen is not shown twice.
func (r *reader) growing(ctx context.Context, p part, l *lines) error {
	r.unnamed++
	var head uint32
	defer func() { r.passHead(head) }()
	begin, end := p.lineBehind(l.in.Offset-maxCut), endAt(l.file, l.in.Offset)
	var err error
	if r.seen != nil {
		err = p.each(ctx, begin, l.in.Offset, func(line []byte, _, _ int64) { r.seen.add(line) })
	}
	for err == nil {
		left := r.writerLeft(p.Active) // asked first: what was written until then is read below
		at, size := l.in.Offset, p.size()
		if cut := !bytes.Equal(end, endAt(l.file, at)); cut && head != 0 && head != p.head() {
			r.resume = at
			return nil
		} else if cut {
			at = max(min(begin, size), p.lineBehind(min(at, size)-maxCut))
		}
		if head == 0 {
			head = p.head()
		}
		if r.at.Head, r.end = head, math.MaxInt64; r.Committed && (head == 0 && size < layout.MaxLine || size == at) {
			r.end = at // which spares an idle reader the journal
		} else if r.Committed {
			r.end = r.source.committed(p)
		}
		if r.Light && size-at > maxBehind {
			at = p.lineBehind(size - maxBehind/2)
			if err := r.missed(tooFast); err != nil {
				return err
			}
		}
		if at != l.in.Offset {
			end = endAt(l.file, at)
		}
		l.seek(at, math.MaxInt64)
		var atEnd bool
		if atEnd, err = r.some(ctx, l); l.in.Offset != at {
			end = append(end[:0], l.end()...)
		}
		switch {
		case err != nil:
		case !atEnd:
			err = r.nextTurn()
		case left:
			return nil
		default:
			err = r.idle()
		}
	}
	return err
}

// endSize is enough of a line's end for its run and seq, which no other line has.
const endSize = 64

// endAt returns what stands before an offset now.
func endAt(f io.ReaderAt, offset int64) []byte {
	end := make([]byte, min(offset, endSize))
	n, _ := f.ReadAt(end, offset-int64(len(end))) // a file that was cut has less
	return end[:n]
}

// writerLeft reports whether the writer has gone on from f to another file. A new name does not prove that: the writer
// takes up to a second to notice that another program has renamed its file.
func (r *reader) writerLeft(f *os.File) bool {
	if layout.SameFile(r.source.Path, f) {
		return false
	}
	all, done, err := openParts(r.source.Path)
	if err == nil && len(all) == 0 {
		r.rotated = 0 // the directory was emptied
	}
	defer done()
	if n := newestRotated(all); n > 0 && n != r.rotated {
		return true
	}
	for _, p := range slices.Backward(all) {
		if head := p.head(); head != 0 {
			return p.Active != nil || head != part{layout.File{Active: f}}.head() && !slices.Contains(r.passed, head)
		}
	}
	return false
}

package reader

import (
	"bytes"
	"context"
	"os"
	"slices"
)

// Follow reads as Read does, and goes on with what is written from then on, over rotations and new starts of the collector.
// Nothing comes twice, and show is told where something is left out. Follow calls idle before each pause. It ends with ctx's
// error, or one of the disk, show or idle.
func Follow(ctx context.Context, path string, q Query, show func(Found) error, idle func() error) error {
	r := &reader{path: path, show: newShower(q, show), idle: idle}
	r.show.seen = newSeen()
	err := r.first(ctx, q)
	for err == nil {
		err = r.newer(ctx)
	}
	return err
}

// newer reads the files that have come since the last listing.
func (r *reader) newer(ctx context.Context) error {
	all, err := openParts(r.path)
	if err != nil {
		return err
	}
	defer closeParts(all)
	if n := newestRotated(all); 0 < n && n < r.rotated {
		r.rotated = 0 // the directory was emptied, and the numbers begin again
	}
	unread := slices.DeleteFunc(slices.Clone(all), func(p part) bool { return p.file == nil && p.generation <= r.rotated })
	// The file that was read last has a number now, and may be compressed. Its first line is still the same.
	for i := 0; r.head != nil && i < len(unread) && unread[i].file == nil; i++ {
		head, err := unread[i].firstLine(ctx)
		if err != nil {
			return err
		}
		if bytes.Equal(head, r.head) {
			r.rotated, r.unnamed, r.head, unread = unread[i].generation, 0, nil, unread[i+1:]
		}
	}
	if len(unread) == 0 {
		return r.pause(ctx, pollEvery)
	}
	return r.parts(ctx, unread, 0)
}

// maxCut is more than one commit writes into a file.
const maxCut = 16 << 20

// growing reads the file that is being written, until the writer has gone on to another.
//
// A collector that was killed in the middle of a commit cuts that off at its next start, and writes the records again, perhaps in
// another order. Then the end of the file is read again, and what was seen is not shown twice.
func (r *reader) growing(ctx context.Context, p part, l *lines) error {
	r.head = nil
	r.unnamed++
	begin := p.lineBehind(l.offset - maxCut)
	err := p.each(ctx, begin, l.offset, func(line []byte, _ int64) { r.show.seen.add(line) })
	for err == nil {
		left := r.writerLeft(p.file) // asked first: what was written until then is read below
		if cut := !l.asItWas(); cut || r.head == nil {
			before := r.head
			if r.head, err = p.firstLine(ctx); err != nil {
				return err
			}
			if cut && !bytes.Equal(before, r.head) {
				begin = 0 // somebody has emptied the file
				l.jump(0)
			} else if cut {
				size := p.size()
				l.jump(max(min(begin, size), p.lineBehind(min(l.offset, size)-maxCut)))
			}
		}
		if size := p.size(); r.show.Light && size-l.offset > maxBehind {
			l.jump(p.lineBehind(size - maxBehind/2))
			if err := r.show.missed(tooFast); err != nil {
				return err
			}
		}
		l.again()
		var atEnd bool
		if atEnd, err = r.some(ctx, l); err == nil && atEnd {
			if left {
				return nil
			}
			err = r.pause(ctx, pollEvery)
		}
	}
	return err
}

// writerLeft reports whether the writer has gone on from f to another file. A new name does not prove that: the writer
// takes up to a second to notice that another program has renamed its file.
func (r *reader) writerLeft(f *os.File) bool {
	if sameFile(r.path, f) {
		return false
	}
	all, err := openParts(r.path)
	if err == nil && len(all) == 0 {
		r.rotated = 0 // the directory was emptied
	}
	defer closeParts(all)
	n := newestRotated(all)
	return n > 0 && n != r.rotated || slices.ContainsFunc(all, func(p part) bool { return p.file != nil && p.size() > 0 })
}

package reader

import (
	"context"
	"errors"
	"io/fs"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// A part is one file of a log.
type part struct{ layout.File }

// openParts returns the files of a log, oldest first, and what closes them.
func openParts(path string) (all []part, done func(), err error) {
	files, err := layout.List(path)
	for _, f := range files {
		all = append(all, part{f})
	}
	return all, func() { layout.Close(files) }, err
}

// newestRotated returns the highest generation; 0 if the collector has rotated no file.
func newestRotated(all []part) (generation uint64) {
	for _, p := range all {
		generation = max(generation, p.Generation)
	}
	return generation
}

func ignoreGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// stat returns the file's size, 0 if it is gone, and whether it is compressed by now.
func (p part) stat() (size int64, packed bool) {
	f, done, err := p.Open()
	if err != nil {
		return 0, false
	}
	defer done()
	info, err := f.Stat()
	if err != nil {
		return 0, false
	}
	return info.Size(), layout.Packed(f)
}

func (p part) size() int64 {
	size, _ := p.stat()
	return size
}

// text is about how many bytes of text the file has.
func (p part) text() int64 {
	size, packed := p.stat()
	if packed {
		return 10 * size
	}
	return size
}

// head identifies the file; 0 if it has no line, or cannot be read.
func (p part) head() uint32 {
	head, _ := p.Head() // whoever reads the file meets the error
	return head
}

// lineBehind returns where the first line behind an offset begins; 0 for an offset before the file, and in a compressed file.
func (p part) lineBehind(offset int64) int64 {
	if _, packed := p.stat(); packed || offset <= 0 {
		return 0
	}
	l, err := p.lines(offset)
	if err != nil {
		return 0 // whoever reads there meets the error
	}
	defer l.close()
	if _, err := l.in.Next(); err != nil && err != layout.ErrTooLong {
		return offset + l.in.Rest()
	}
	return l.in.Offset
}

// each calls see for the records between two offsets, with where each begins and ends. An end of -1 is that of the file.
func (p part) each(ctx context.Context, begin, end int64, see func(line []byte, begin, end int64)) error {
	l, err := p.lines(begin)
	if err != nil {
		return ignoreEnd(ignoreGone(err))
	}
	defer l.close()
	for l.final = true; end < 0 || l.in.Offset < end; {
		at := l.in.Offset
		line, err := l.next(ctx)
		if err != nil {
			return ignoreEnd(err)
		}
		if line != nil {
			see(line, at, l.in.Offset)
		}
	}
	return nil
}

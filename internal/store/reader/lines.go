package reader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// errDamaged ends a compressed file that cannot be read to its end.
var errDamaged = errors.New("is cut off or damaged")

// lines reads the records of one file, and brings those that another tool has rewritten into the collector's layout.
type lines struct {
	file   *os.File
	stored *io.SectionReader // of file
	text   io.Reader         // stored, decompressed
	packed bool
	in     *layout.Lines
	close  func()

	final   bool // nothing more is expected, so the last line needs no newline
	drained bool // text is at its end
	skipped skipped

	tail      jsonline.TailScanner
	rewritten []byte
	read      int
	last      []byte // the end of the last line, as it stood in the text
}

// lines opens a file at an offset of its text, at which a line begins.
func (p part) lines(offset int64) (*lines, error) {
	f, done, err := p.Open()
	if err != nil {
		return nil, err
	}
	l := &lines{file: f, close: done, packed: layout.Packed(f)}
	if l.in = layout.NewLines(l); !l.packed {
		l.seek(offset, math.MaxInt64)
		return l, nil
	}
	l.stored = io.NewSectionReader(f, 0, math.MaxInt64)
	text, err := layout.Unpack(l.stored)
	if err == nil {
		l.text, l.in.Offset, l.close = text, offset, func() { text.Close(); done() }
		_, err = io.CopyN(io.Discard, text, offset)
	}
	if err != nil && err != io.EOF {
		l.close()
		return nil, l.failed(err)
	}
	return l, nil
}

// seek goes on between two offsets of a file that is not compressed.
func (l *lines) seek(from, to int64) {
	l.stored = io.NewSectionReader(l.file, 0, to)
	_, _ = l.stored.Seek(from, io.SeekStart) // fails only for a negative offset
	l.text, l.drained, l.last = l.stored, false, l.last[:0]
	l.in.Reset(l, from)
}

// Read gives l.in the text and, if that is final, a newline behind it.
func (l *lines) Read(p []byte) (int, error) {
	if l.drained {
		return 0, io.EOF
	}
	n, err := l.text.Read(p)
	if err != io.EOF || !l.final {
		return n, err
	}
	if l.drained = n == 0; l.drained && l.in.Rest() > 0 {
		n = copy(p, "\n")
	}
	return n, nil
}

// next returns the next record, without its newline and valid until the next call; nil for a line that is none. io.EOF means
// that there is no whole line any more.
func (l *lines) next(ctx context.Context) ([]byte, error) {
	if l.read++; l.read%1024 == 1 && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	line, err := l.in.Next()
	if raw := l.in.Raw(); !l.final && (err == nil || err == layout.ErrTooLong) {
		l.last = append(l.last[:0], raw[max(0, len(raw)-endSize):]...)
	}
	switch {
	case err == nil && l.tail.IsCanonical(line):
		return line, nil
	case err == layout.ErrTooLong:
		l.skipped.long++
		return nil, nil
	case err != nil:
		return nil, l.failed(err)
	}
	var ok bool
	if l.rewritten, ok = jsonline.Canonical(l.rewritten[:0], line); ok {
		return l.rewritten, nil
	}
	if len(bytes.TrimSpace(line)) > 0 && !(l.drained && l.beingWritten()) {
		l.skipped.invalid++
	}
	return nil, nil
}

// end returns what stood before the offset when it was read.
func (l *lines) end() []byte {
	if len(l.last) < endSize {
		return endAt(l.file, l.in.Offset)
	}
	return l.last
}

// beingWritten tells a last line that the collector is still writing from a torn one.
func (l *lines) beingWritten() bool {
	for tries := 0; tries < 5 && !l.packed; tries++ {
		if info, err := l.file.Stat(); err == nil && info.Size() >= l.in.Offset {
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

func (l *lines) failed(err error) error {
	var system *os.PathError
	switch {
	case err == io.EOF:
		return err
	case errors.As(err, &system) || errors.Is(err, errors.ErrUnsupported):
		return fmt.Errorf("read the log %s: %w", l.file.Name(), err)
	}
	return fmt.Errorf("%s %w (%v)", l.file.Name(), errDamaged, err)
}

// ignoreEnd takes away the errors of a file that ends, also in the middle of a compressed block.
func ignoreEnd(err error) error {
	if err == io.EOF || errors.Is(err, errDamaged) {
		return nil
	}
	return err
}

// skipped counts the lines that are not records.
type skipped struct{ invalid, long int }

// take moves another count into s.
func (s *skipped) take(from *skipped) {
	s.invalid, s.long, *from = s.invalid+from.invalid, s.long+from.long, skipped{}
}

func (s skipped) notes() (notes []string) {
	add := func(n int, why string) {
		if n == 1 {
			notes = append(notes, "1 line skipped: "+why)
		} else if n > 1 {
			notes = append(notes, fmt.Sprintf("%d lines skipped: %s", n, why))
		}
	}
	add(s.invalid, "not a JSON record in UTF-8 with a valid time and level")
	add(s.long, fmt.Sprintf("longer than %d MiB", layout.MaxLine>>20))
	return notes
}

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

// errDamaged is wrapped by the error for a compressed file that cannot be read to its end.
var errDamaged = errors.New("is truncated or damaged")

// errEndOfText means that a file has no more whole lines. It replaces io.EOF where a caller's callback might also return
// io.EOF.
var errEndOfText = errors.New("end of the text")

// lineReader reads the records of one file. It converts those that another tool has reformatted to the collector's layout.
type lineReader struct {
	file       *os.File
	rawFile    *io.SectionReader // of file
	text       io.Reader         // rawFile, decompressed
	compressed bool
	in         *layout.LineReader
	close      func()

	assumeComplete bool // the file is not expected to grow, so the last line needs no newline
	drained        bool // text has reached EOF; set only if final
	skipped        skipCounts

	canonicalizer
	linesRead int
	last      []byte // the last bytes read, unmodified; kept only if not final
}

// A canonicalizer converts lines to the collector's layout, reusing one buffer.
type canonicalizer struct {
	trailer   jsonline.TrailerScanner
	rewritten []byte
}

// canonicalize returns a line's record, valid until the next call, or nil if the line is blank or damaged.
func (c *canonicalizer) canonicalize(line []byte) (record []byte, damaged bool) {
	if c.trailer.IsCanonical(line) {
		return line, false
	}
	var ok bool
	c.rewritten, ok = jsonline.AppendCanonical(c.rewritten[:0], line)
	if ok {
		return c.rewritten, false
	}
	return nil, len(bytes.TrimSpace(line)) > 0
}

// openLines opens a file at an offset of its text, which must be the start of a line.
func (lf logFile) openLines(offset int64) (*lineReader, error) {
	f, done, err := lf.Open()
	if err != nil {
		return nil, err
	}
	l := &lineReader{file: f, close: done, compressed: layout.IsCompressed(f)}
	l.in = layout.NewLineReader(l)
	if !l.compressed {
		l.seek(offset, math.MaxInt64)
		return l, nil
	}
	l.rawFile = io.NewSectionReader(f, 0, math.MaxInt64)
	text, err := layout.Decompress(l.rawFile)
	if err == nil {
		l.text, l.in.Offset, l.close = text, offset, func() { text.Close(); done() }
		_, err = io.CopyN(io.Discard, text, offset)
	}
	if err != nil && err != io.EOF {
		l.close()
		return nil, l.wrapError(err)
	}
	return l, nil
}

// seek continues reading at from, up to to. The file must not be compressed.
func (l *lineReader) seek(from, to int64) {
	l.rawFile = io.NewSectionReader(l.file, 0, to)
	_, _ = l.rawFile.Seek(from, io.SeekStart) // fails only for a negative offset
	l.text, l.drained, l.last = l.rawFile, false, l.last[:0]
	l.in.Reset(l, from)
}

// Read implements io.Reader for l.in. If l.final is set, it ends an unterminated last line with a newline.
func (l *lineReader) Read(p []byte) (int, error) {
	if l.drained {
		return 0, io.EOF
	}
	n, err := l.text.Read(p)
	if err != io.EOF || !l.assumeComplete {
		return n, err
	}
	l.drained = n == 0
	if l.drained && l.in.TrailingLen() > 0 {
		n = copy(p, "\n")
	}
	return n, nil
}

// next returns the next record without its newline, valid until the next call, or nil for a line that is not a record. It
// returns io.EOF when no whole line is left.
func (l *lineReader) next(ctx context.Context) ([]byte, error) {
	l.linesRead++
	if l.linesRead%1024 == 1 && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	line, err := l.in.Next()
	if err == nil || err == layout.ErrTooLong {
		l.saveLastBytes(l.in.Raw())
	}
	switch {
	case err == layout.ErrTooLong:
		l.skipped.tooLong++
		return nil, nil
	case err != nil:
		return nil, l.wrapError(err)
	}
	line, damaged := l.canonicalize(line)
	if damaged && !(l.drained && l.waitForGrowth()) {
		l.skipped.invalid++
	}
	return line, nil
}

// eachBlock calls visit with the unmodified lines that start before an offset, many at a time.
func (l *lineReader) eachBlock(ctx context.Context, before int64, visit func(block []byte) error) error {
	for l.in.Offset < before && ctx.Err() == nil {
		block := l.in.NextBufferedLines(before)
		if len(block) == 0 { // next refills the buffer, and handles an overlong or incomplete line
			line, err := l.next(ctx)
			if err == io.EOF {
				return errEndOfText
			} else if err != nil {
				return err
			} else if line != nil {
				l.in.Unread(len(l.in.Raw()))
			}
			continue
		}
		l.saveLastBytes(block)
		if err := visit(block); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (l *lineReader) saveLastBytes(text []byte) {
	if !l.assumeComplete {
		l.last = append(l.last[:0], text[max(0, len(text)-lineSuffixLen):]...)
	}
}

// lastBytes returns the bytes before the current offset as they were when they were read. If too few were saved, it reads
// them from the file.
func (l *lineReader) lastBytes() []byte {
	if len(l.last) < lineSuffixLen {
		return readBytesBefore(l.file, l.in.Offset)
	}
	return l.last
}

// waitForGrowth reports whether an incomplete last line is still being written rather than torn. It waits up to 50 ms for the
// file to grow.
func (l *lineReader) waitForGrowth() bool {
	for tries := 0; tries < 5 && !l.compressed; tries++ {
		if info, err := l.file.Stat(); err == nil && info.Size() >= l.in.Offset {
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

func (l *lineReader) wrapError(err error) error {
	var pathErr *os.PathError
	switch {
	case err == io.EOF:
		return err
	case errors.As(err, &pathErr) || errors.Is(err, errors.ErrUnsupported):
		return fmt.Errorf("read the log %s: %w", l.file.Name(), err)
	}
	return fmt.Errorf("%s %w (%v)", l.file.Name(), errDamaged, err)
}

// ignoreEOFOrDamage returns nil for the errors that mean the end of a file, including an end inside a compressed block.
func ignoreEOFOrDamage(err error) error {
	if err == io.EOF || errors.Is(err, errDamaged) {
		return nil
	}
	return err
}

// skipCounts counts the lines that are not records.
type skipCounts struct{ invalid, tooLong int }

// moveFrom adds from's counts to s, and resets from.
func (s *skipCounts) moveFrom(from *skipCounts) {
	s.invalid, s.tooLong, *from = s.invalid+from.invalid, s.tooLong+from.tooLong, skipCounts{}
}

func (s skipCounts) notes() (notes []string) {
	add := func(n int, why string) {
		if n == 1 {
			notes = append(notes, "1 line skipped: "+why)
		} else if n > 1 {
			notes = append(notes, fmt.Sprintf("%d lines skipped: %s", n, why))
		}
	}
	add(s.invalid, "not a JSON record in UTF-8 with a valid time and level")
	add(s.tooLong, fmt.Sprintf("longer than %d MiB", layout.MaxLineLen>>20))
	return notes
}

package logfile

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
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// ErrDamaged is wrapped by the error for a compressed file that cannot be read to its end.
var ErrDamaged = errors.New("is truncated or damaged")

// ErrEndOfText means that a file has no more whole lines. It replaces io.EOF where a caller's callback might also return
// io.EOF.
var ErrEndOfText = errors.New("end of the text")

// LineReader reads the records of one file. It converts those that another tool has reformatted to the collector's layout.
type LineReader struct {
	File       *os.File
	RawFile    *io.SectionReader // of file
	text       io.Reader         // RawFile, decompressed
	Compressed bool
	In         *layout.LineReader
	Close      func()

	AssumeComplete bool // the file is not expected to grow, so the last line needs no newline
	drained        bool // text has reached EOF; set only with AssumeComplete
	Skipped        source.SkipCounts

	Canonicalizer
	linesRead int
	last      []byte // the last bytes read, unmodified; kept only without AssumeComplete
}

// A Canonicalizer converts lines to the collector's layout, reusing one buffer.
type Canonicalizer struct {
	trailer   jsonline.TrailerScanner
	rewritten []byte
}

// Canonicalize returns a line's record, valid until the next call, or nil if the line is blank or damaged.
func (c *Canonicalizer) Canonicalize(line []byte) (record []byte, damaged bool) {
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

// OpenLines opens a file at an offset of its text, which must be the start of a line.
func (lf File) OpenLines(offset int64) (*LineReader, error) {
	f, done, err := lf.Open()
	if err != nil {
		return nil, err
	}
	l := &LineReader{File: f, Close: done, Compressed: layout.IsCompressed(f)}
	l.In = layout.NewLineReader(l)
	if !l.Compressed {
		l.SetRange(offset, math.MaxInt64)
		return l, nil
	}
	l.RawFile = io.NewSectionReader(f, 0, math.MaxInt64)
	text, err := layout.Decompress(l.RawFile)
	if err == nil {
		l.text, l.In.Offset, l.Close = text, offset, func() { text.Close(); done() }
		_, err = io.CopyN(io.Discard, text, offset)
	}
	if err != nil && err != io.EOF {
		l.Close()
		return nil, l.wrapError(err)
	}
	return l, nil
}

// SetRange continues reading at from, up to to. The file must not be compressed.
func (l *LineReader) SetRange(from, to int64) {
	l.RawFile = io.NewSectionReader(l.File, 0, to)
	_, _ = l.RawFile.Seek(from, io.SeekStart) // fails only for a negative offset
	l.text, l.drained, l.last = l.RawFile, false, l.last[:0]
	l.In.Reset(l, from)
}

// Read implements io.Reader for l.In. If AssumeComplete is set, it ends an unterminated last line with a newline.
func (l *LineReader) Read(p []byte) (int, error) {
	if l.drained {
		return 0, io.EOF
	}
	n, err := l.text.Read(p)
	if err != io.EOF || !l.AssumeComplete {
		return n, err
	}
	l.drained = n == 0
	if l.drained && l.In.TrailingLen() > 0 {
		n = copy(p, "\n")
	}
	return n, nil
}

// Next returns the next record without its newline, valid until the next call, or nil for a line that is not a record. It
// returns io.EOF when no whole line is left.
func (l *LineReader) Next(ctx context.Context) ([]byte, error) {
	l.linesRead++
	if l.linesRead%1024 == 1 && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	line, err := l.In.Next()
	if err == nil || err == layout.ErrTooLong {
		l.saveLastBytes(l.In.Raw())
	}
	switch {
	case err == layout.ErrTooLong:
		l.Skipped.TooLong++
		return nil, nil
	case err != nil:
		return nil, l.wrapError(err)
	}
	line, damaged := l.Canonicalize(line)
	if damaged && !(l.drained && l.waitForGrowth()) {
		l.Skipped.Invalid++
	}
	return line, nil
}

// EachBlock calls visit with the unmodified lines that start before an offset, many at a time.
func (l *LineReader) EachBlock(ctx context.Context, before int64, visit func(block []byte) error) error {
	for l.In.Offset < before && ctx.Err() == nil {
		block := l.In.NextBufferedLines(before)
		if len(block) == 0 { // Next refills the buffer, and handles an overlong or incomplete line
			line, err := l.Next(ctx)
			if err == io.EOF {
				return ErrEndOfText
			} else if err != nil {
				return err
			} else if line != nil {
				l.In.Unread(len(l.In.Raw()))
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

func (l *LineReader) saveLastBytes(text []byte) {
	if !l.AssumeComplete {
		l.last = append(l.last[:0], text[max(0, len(text)-LineSuffixLen):]...)
	}
}

// LastBytes returns the bytes before the current offset as they were when they were read. If too few were saved, it reads
// them from the file.
func (l *LineReader) LastBytes() []byte {
	if len(l.last) < LineSuffixLen {
		return ReadBytesBefore(l.File, l.In.Offset)
	}
	return l.last
}

// waitForGrowth reports whether an incomplete last line is still being written rather than torn. It waits up to 50 ms for the
// file to grow.
func (l *LineReader) waitForGrowth() bool {
	for tries := 0; tries < 5 && !l.Compressed; tries++ {
		if info, err := l.File.Stat(); err == nil && info.Size() >= l.In.Offset {
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

func (l *LineReader) wrapError(err error) error {
	var pathErr *os.PathError
	switch {
	case err == io.EOF:
		return err
	case errors.As(err, &pathErr) || errors.Is(err, errors.ErrUnsupported):
		return fmt.Errorf("read the log %s: %w", l.File.Name(), err)
	}
	return fmt.Errorf("%s %w (%v)", l.File.Name(), ErrDamaged, err)
}

// IgnoreEOFOrDamage returns nil for the errors that mean the end of a file, including an end inside a compressed block.
func IgnoreEOFOrDamage(err error) error {
	if err == io.EOF || errors.Is(err, ErrDamaged) {
		return nil
	}
	return err
}

// NextLineStart returns the start of the first line at or after an offset, or false if no newline follows.
func (l *LineReader) NextLineStart(offset int64) (int64, bool) {
	var window [2 << 10]byte
	for at := offset - 1; ; at += int64(len(window)) {
		n, err := l.File.ReadAt(window[:], at)
		if i := bytes.IndexByte(window[:n], '\n'); i >= 0 {
			return at + int64(i) + 1, true
		} else if err != nil { // reading the lines reports the error
			return 0, false
		}
	}
}

// LineSuffixLen is how many bytes of a line's end identify it. They include its run and seq, which no other line has.
const LineSuffixLen = 64

// ReadBytesBefore reads the last LineSuffixLen bytes before an offset.
func ReadBytesBefore(f io.ReaderAt, offset int64) []byte {
	end := make([]byte, min(offset, LineSuffixLen))
	n, _ := f.ReadAt(end, offset-int64(len(end))) // a truncated file returns fewer
	return end[:n]
}

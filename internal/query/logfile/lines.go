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
	file       *os.File
	compressed bool
	stored     *io.SectionReader  // of file
	text       io.Reader          // stored, decompressed
	lines      *layout.LineReader // splits what Read returns
	release    func()

	complete bool // see AssumeComplete
	drained  bool // text has reached EOF; set only if complete

	canonicalizer Canonicalizer
	skipped       source.SkipCounts
	linesRead     int
	last          []byte // the last bytes read, unmodified; not kept if complete
}

// OpenLines opens a file at an offset of its text, which must be the start of a line.
func (lf File) OpenLines(offset int64) (*LineReader, error) {
	f, done, err := lf.Open()
	if err != nil {
		return nil, err
	}
	l := &LineReader{file: f, release: done, compressed: layout.IsCompressed(f)}
	l.lines = layout.NewLineReader(l)
	if !l.compressed {
		l.SetRange(offset, math.MaxInt64)
		return l, nil
	}
	l.stored = io.NewSectionReader(f, 0, math.MaxInt64)
	text, err := layout.Decompress(l.stored)
	if err == nil {
		l.text = text
		l.lines.Offset = offset
		l.release = func() { text.Close(); done() }
		_, err = io.CopyN(io.Discard, text, offset)
	}
	if err != nil && err != io.EOF {
		l.Close()
		return nil, l.wrapError(err)
	}
	return l, nil
}

// NewLineReader returns a reader without a file. Call Reset before reading.
func NewLineReader() *LineReader {
	return &LineReader{lines: layout.NewLineReader(nil), release: func() {}}
}

// Reset switches a reader from NewLineReader to a range of an uncompressed file, which the caller closes. The buffer is reused.
func (l *LineReader) Reset(f *os.File, from, to int64) {
	l.file = f
	l.SetRange(from, to)
}

// Close releases what OpenLines has opened. A file's ActiveHandle stays open.
func (l *LineReader) Close() { l.release() }

// AssumeComplete declares that the file is not expected to grow, so its last line needs no newline.
func (l *LineReader) AssumeComplete() { l.complete = true }

// File returns the open file, for reads at an offset.
func (l *LineReader) File() *os.File { return l.file }

// Compressed reports whether the file is compressed.
func (l *LineReader) Compressed() bool { return l.compressed }

// Offset returns where the next line begins in the text.
func (l *LineReader) Offset() int64 { return l.lines.Offset }

// StoredOffset returns how far the stored bytes have been read, including read-ahead.
func (l *LineReader) StoredOffset() int64 {
	at, _ := l.stored.Seek(0, io.SeekCurrent) // cannot fail
	return at
}

// MoveSkippedTo adds the lines that were skipped since the last call to total.
func (l *LineReader) MoveSkippedTo(total *source.SkipCounts) { total.MoveFrom(&l.skipped) }

// SetRange continues reading at from, up to to. The file must not be compressed.
func (l *LineReader) SetRange(from, to int64) {
	l.stored = io.NewSectionReader(l.file, 0, to)
	_, _ = l.stored.Seek(from, io.SeekStart) // fails only for a negative offset
	l.text, l.drained, l.last = l.stored, false, l.last[:0]
	l.lines.Reset(l, from)
}

// Read bypasses the line buffer, so a caller must not mix it with reading lines. After AssumeComplete, it ends an
// unterminated last line with a newline.
func (l *LineReader) Read(p []byte) (int, error) {
	if l.drained {
		return 0, io.EOF
	}
	n, err := l.text.Read(p)
	if err != io.EOF || !l.complete {
		return n, err
	}
	l.drained = n == 0
	if l.drained && l.lines.TrailingLen() > 0 {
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
	line, err := l.lines.Next()
	if err == nil || err == layout.ErrTooLong {
		l.saveLastBytes(l.lines.Raw())
	}
	switch {
	case err == layout.ErrTooLong:
		l.skipped.TooLong++
		return nil, nil
	case err != nil:
		return nil, l.wrapError(err)
	}
	line, damaged := l.canonicalizer.Canonicalize(line)
	if damaged && !(l.drained && l.waitForGrowth()) {
		l.skipped.Invalid++
	}
	return line, nil
}

// SkipLine advances past the next newline without parsing the line. It returns the errors of [layout.LineReader.Next].
func (l *LineReader) SkipLine() error {
	_, err := l.lines.Next()
	return err
}

// RawLine returns the unmodified line that Next or SkipLine has just read, with its newline. Of an overlong line it returns
// only the end.
func (l *LineReader) RawLine() []byte { return l.lines.Raw() }

// ConsumeBuffered offers consume the buffered, unmodified lines that start before an offset. consume returns the length of
// the lines that it takes. ConsumeBuffered advances past those and returns them, valid until the next read. It does no I/O.
func (l *LineReader) ConsumeBuffered(before int64, consume func(block []byte) int) []byte {
	block := l.lines.NextBufferedLines(before)
	n := consume(block)
	l.lines.Unread(len(block) - n)
	return block[:n]
}

// EachBlock calls visit with the unmodified lines that start before an offset, many at a time.
func (l *LineReader) EachBlock(ctx context.Context, before int64, visit func(block []byte) error) error {
	for l.lines.Offset < before && ctx.Err() == nil {
		block := l.lines.NextBufferedLines(before)
		if len(block) == 0 { // Next refills the buffer, and handles an overlong or incomplete line
			line, err := l.Next(ctx)
			if err == io.EOF {
				return ErrEndOfText
			} else if err != nil {
				return err
			} else if line != nil {
				l.lines.Unread(len(l.lines.Raw()))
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
	if !l.complete {
		l.last = append(l.last[:0], text[max(0, len(text)-LineSuffixLen):]...)
	}
}

// LastBytes returns the bytes before the current offset as they were when they were read. If too few were saved, it reads
// them from the file.
func (l *LineReader) LastBytes() []byte {
	if len(l.last) < LineSuffixLen {
		return ReadBytesBefore(l.file, l.lines.Offset)
	}
	return l.last
}

// waitForGrowth reports whether an incomplete last line is still being written rather than torn. It waits up to 50 ms for the
// file to grow.
func (l *LineReader) waitForGrowth() bool {
	for tries := 0; tries < 5 && !l.compressed; tries++ {
		if info, err := l.file.Stat(); err == nil && info.Size() >= l.lines.Offset {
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
		return fmt.Errorf("read the log %s: %w", l.file.Name(), err)
	}
	return fmt.Errorf("%s %w (%v)", l.file.Name(), ErrDamaged, err)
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
		n, err := l.file.ReadAt(window[:], at)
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

package layout

import (
	"bytes"
	"errors"
	"io"
)

// ErrTooLong is returned by LineReader.Next for a line longer than MaxLineLen. The line is skipped, and reading can continue.
var ErrTooLong = errors.New("line longer than 65 MiB")

// LineReader reads whole lines. Its memory grows with the longest line, up to MaxLineLen.
type LineReader struct {
	// Offset is where the next line begins in the text.
	Offset int64

	in      io.Reader
	err     error // from in; returned once buf has no whole line left
	buf     []byte
	r, w    int   // buf[r:w] is unread
	skipped int64 // bytes of an overlong line that are no longer in buf
	raw     []byte
}

// NewLineReader returns a reader of the lines of in, which must not be compressed; see Decompress.
func NewLineReader(in io.Reader) *LineReader { return &LineReader{in: in, buf: make([]byte, 256<<10)} }

// NewSmallLineReader is NewLineReader for a caller that reads only one line.
func NewSmallLineReader(in io.Reader) *LineReader {
	return &LineReader{in: in, buf: make([]byte, 4<<10)}
}

// Reset switches to in, which begins at the given offset of the text. The buffer is reused.
func (l *LineReader) Reset(in io.Reader, offset int64) {
	*l = LineReader{Offset: offset, in: in, buf: l.buf}
}

// Next returns the next line without its LF or CRLF and without a byte order mark, valid until the next call. io.EOF
// means that no whole line is left; see TrailingLen.
func (l *LineReader) Next() ([]byte, error) {
	for searched := 0; ; {
		if i := bytes.IndexByte(l.buf[l.r+searched:l.w], '\n'); i >= 0 {
			l.raw = l.buf[l.r : l.r+searched+i+1]
			l.r += len(l.raw)
			l.Offset += l.skipped + int64(len(l.raw))
			if l.skipped > 0 {
				l.skipped = 0
				return nil, ErrTooLong
			}
			return TrimLine(l.raw[:len(l.raw)-1]), nil
		}
		if l.err != nil {
			return nil, l.err
		}
		l.makeSpace()
		searched = l.w
		var n int
		n, l.err = l.in.Read(l.buf[l.w:])
		l.w += n
	}
}

// NextBufferedLines consumes and returns the buffered whole lines that begin before an offset. They are unmodified, and valid until
// the next call. It does no I/O; if it returns nothing, call Next.
func (l *LineReader) NextBufferedLines(before int64) []byte {
	text := l.buf[l.r:l.w]
	if l.skipped > 0 || before <= l.Offset {
		return nil
	}
	n := 0
	if last := before - l.Offset - 1; last < int64(len(text)) {
		if i := bytes.IndexByte(text[last:], '\n'); i >= 0 {
			n = int(last) + i + 1
		}
	}
	if n == 0 {
		n = bytes.LastIndexByte(text, '\n') + 1
	}
	l.r, l.Offset = l.r+n, l.Offset+int64(n)
	return text[:n]
}

// Unread pushes back the last n bytes that Next or NextBufferedLines has just consumed.
func (l *LineReader) Unread(n int) { l.r, l.Offset, l.raw = l.r-n, l.Offset-int64(n), nil }

// makeSpace moves the unfinished line to the front of the buffer. If the buffer is full it grows it, or at MaxLineLen discards
// the line.
func (l *LineReader) makeSpace() {
	if l.r > 0 {
		l.r, l.w = 0, copy(l.buf, l.buf[l.r:l.w])
	}
	switch {
	case l.w < len(l.buf):
	case l.w >= MaxLineLen:
		l.skipped, l.w = l.skipped+int64(l.w), 0
	default:
		size := 4 * l.w
		if size > MaxLineLen/2 {
			size = MaxLineLen
		}
		l.buf = append(make([]byte, 0, size), l.buf...)[:size]
	}
}

// Raw returns the unmodified bytes of the line that Next has just returned, with its newline. After ErrTooLong it returns
// only the end of that line.
func (l *LineReader) Raw() []byte { return l.raw }

// TrailingLen returns how many bytes follow the last newline, once Next has reached the end. They are a line that is torn
// or still being written.
func (l *LineReader) TrailingLen() int64 { return l.skipped + int64(l.w-l.r) }

// TrimLine removes what editors add to a line: a leading byte order mark and a trailing CR.
func TrimLine(line []byte) []byte {
	if n := len(line); n > 0 && line[n-1] == '\r' {
		line = line[:n-1]
	}
	if len(line) >= 3 && string(line[:3]) == "\xef\xbb\xbf" {
		line = line[3:]
	}
	return line
}

// FirstLine returns the first line of a file that may be compressed, or nil if it has no whole line.
func FirstLine(file io.Reader) ([]byte, error) {
	text, err := Decompress(file)
	var line []byte
	if err == nil {
		defer text.Close()
		line, err = NewSmallLineReader(text).Next()
	}
	if err == io.EOF || err == io.ErrUnexpectedEOF || err == ErrTooLong {
		return nil, nil
	}
	return line, err
}

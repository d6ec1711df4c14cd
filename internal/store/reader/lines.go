package reader

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"github.com/logbraid/logbraid/internal/store/logdir"
)

// lines reads the whole lines of one file.
type lines struct {
	file   *os.File
	in     *bufio.Reader
	close  func()
	offset int64  // in the text, behind the last line that was read
	end    []byte // of the last line that was read
	long   []byte
	read   int
}

// endSize is enough of a line's end for its run and seq.
const endSize = 64

// lines opens a file at an offset of its text, at which a line begins.
func (p part) lines(offset int64) (*lines, error) {
	f, done, err := p.handle()
	if err != nil {
		return nil, err
	}
	l := &lines{file: f, in: bufio.NewReaderSize(nil, 256<<10), close: done, offset: offset}
	var first [1]byte
	if _, err := l.file.ReadAt(first[:], 0); err != nil && err != io.EOF {
		l.close()
		return nil, err
	}
	if first[0] != 0x1f && first[0] != 0x28 { // neither gzip nor zstd
		l.end = make([]byte, min(offset, endSize))
		_, _ = f.ReadAt(l.end, offset-int64(len(l.end))) // if the file is shorter, asItWas says so
		l.again()
		return l, nil
	}
	text, err := logdir.Unpack(io.NewSectionReader(l.file, 0, math.MaxInt64))
	if err == nil {
		l.close = func() { text.Close(); done() }
		l.in.Reset(text)
		_, err = io.CopyN(io.Discard, l.in, offset)
	}
	if err != nil {
		l.close()
		return nil, fmt.Errorf("unpack %s: %w", p.path, err)
	}
	return l, nil
}

// again goes on behind the last whole line: the file, which is not compressed, may have grown.
func (l *lines) again() { l.in.Reset(io.NewSectionReader(l.file, l.offset, math.MaxInt64-l.offset)) }

// jump has again go on at an offset.
func (l *lines) jump(offset int64) { l.offset, l.end = offset, l.end[:0] }

// next returns the next line, without its newline and valid until the next call. io.EOF means that there is no whole line
// any more.
func (l *lines) next(ctx context.Context) ([]byte, error) {
	if l.read++; l.read%1024 == 0 && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	line, err := l.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		l.long = l.long[:0]
		for errors.Is(err, bufio.ErrBufferFull) {
			l.long = append(l.long, line...)
			line, err = l.in.ReadSlice('\n')
		}
		l.long = append(l.long, line...)
		line = l.long
	}
	if err != nil {
		return nil, err
	}
	l.offset += int64(len(line))
	l.end = append(l.end[:0], line[max(0, len(line)-endSize):]...)
	return line[:len(line)-1], nil
}

// asItWas reports whether the last line that was read still stands in its place. It ends in a run and a seq, as no other does.
func (l *lines) asItWas() bool {
	now := make([]byte, len(l.end))
	_, err := l.file.ReadAt(now, l.offset-int64(len(now)))
	return len(now) == 0 || err == nil && bytes.Equal(now, l.end)
}

// Package logfile reads single files of a log, compressed or not. It uses these terms:
//
//	active file  the file that is being written
//	generation   a file's number; the collector counts 1, 2, 3, ... as it rotates
//	head         a checksum of a file's first line, which identifies the file after renaming and compression
//	text         a file's uncompressed content; offsets refer to it, while "stored bytes" are those on disk
package logfile

import (
	"context"
	"fmt"
	"io"
	"math"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A File is one file of a log.
type File struct{ layout.File }

// List returns the files of a log, oldest first, and a function that closes them.
func List(path string) (all []File, done func(), err error) {
	files, err := layout.List(path)
	for _, f := range files {
		all = append(all, File{File: f})
	}
	return all, func() { layout.CloseFiles(files) }, err
}

// MaxGeneration returns the highest generation, or 0 if the collector has rotated no file.
func MaxGeneration(all []File) (generation uint64) {
	for _, p := range all {
		generation = max(generation, p.Generation)
	}
	return generation
}

// Stat returns the file's stored size, or 0 if it is gone, and whether it is now compressed.
func (lf File) Stat() (size int64, compressed bool) {
	f, done, err := lf.Open()
	if err != nil {
		return 0, false
	}
	defer done()
	info, err := f.Stat()
	if err != nil {
		return 0, false
	}
	return info.Size(), layout.IsCompressed(f)
}

// Size returns the stored size, or 0 if the file is gone.
func (lf File) Size() int64 {
	size, _ := lf.Stat()
	return size
}

// EstimateTextSize returns the file's uncompressed size, which for a compressed file is an estimate.
func (lf File) EstimateTextSize() int64 {
	size, compressed := lf.Stat()
	if compressed {
		return 10 * size
	}
	return size
}

// Head returns the checksum that identifies the file, or 0 if the file has no line or cannot be read.
func (lf File) Head() uint32 {
	head, _ := lf.ReadHeadHash() // reading the file reports the error
	return head
}

// LineStartAfter returns the start of the first line after an offset, or the end of the file if there is none. It returns 0 if
// the offset is not positive or the file is compressed.
func (lf File) LineStartAfter(offset int64) int64 {
	f, done, err := lf.Open()
	if err != nil {
		return 0 // reading the file reports the error
	}
	defer done()
	if offset <= 0 || layout.IsCompressed(f) {
		return 0
	}
	l := layout.NewSmallLineReader(io.NewSectionReader(f, offset, math.MaxInt64))
	if _, err := l.Next(); err != nil && err != layout.ErrTooLong {
		return offset + l.TrailingLen()
	}
	return offset + l.Offset
}

// EachRecord calls visit for each record between two offsets.
func (lf File) EachRecord(ctx context.Context, begin, end int64, visit func(line []byte)) error {
	l, err := lf.OpenLines(begin)
	if err != nil {
		return IgnoreEOFOrDamage(filesystem.IgnoreMissing(err))
	}
	defer l.Close()
	l.AssumeComplete()
	for l.Offset() < end {
		line, err := l.Next(ctx)
		if err != nil {
			return IgnoreEOFOrDamage(err)
		}
		if line != nil {
			visit(line)
		}
	}
	return nil
}

// ChunkStart returns the start of a chunk of about size bytes of whole lines that ends at end and starts no earlier than first. A
// compressed file is a single chunk.
func (lf File) ChunkStart(first, end, size int64) int64 {
	for ; end-size > first; size *= 2 { // repeats only if end-size is inside a long last line
		if begin := lf.LineStartAfter(end - size); begin < end {
			return max(first, begin)
		}
	}
	return first
}

// OpenText returns the text of a file. If the file is not compressed and grows, reading can continue after io.EOF.
func (lf File) OpenText() (text io.Reader, done func(), err error) {
	f, release, err := lf.Open()
	if err != nil {
		return nil, nil, err
	}
	stored := io.NewSectionReader(f, 0, math.MaxInt64)
	if !layout.IsCompressed(f) {
		return stored, release, nil
	}
	decompressed, err := layout.Decompress(stored)
	if err != nil {
		release()
		return nil, nil, fmt.Errorf("%s %w (%v)", lf.Path, ErrDamaged, err)
	}
	return decompressed, func() { decompressed.Close(); release() }, nil
}

// CountLines returns the number of the file's lines.
func (lf File) CountLines() (n int64) {
	l, err := lf.OpenLines(0)
	if err != nil {
		return math.MaxInt64 // reading the file reports the error
	}
	defer l.Close()
	l.AssumeComplete()
	for ; ; n++ {
		if err := l.SkipLine(); err != nil && err != layout.ErrTooLong {
			return n
		}
	}
}

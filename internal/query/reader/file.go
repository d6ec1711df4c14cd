package reader

import (
	"context"
	"io"
	"math"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A logFile is one file of a log.
type logFile struct{ layout.File }

// openFiles returns the files of a log, oldest first, and a function that closes them.
func openFiles(path string) (all []logFile, done func(), err error) {
	files, err := layout.List(path)
	for _, f := range files {
		all = append(all, logFile{f})
	}
	return all, func() { layout.CloseFiles(files) }, err
}

// maxGeneration returns the highest generation, or 0 if the collector has rotated no file.
func maxGeneration(all []logFile) (generation uint64) {
	for _, p := range all {
		generation = max(generation, p.Generation)
	}
	return generation
}

// stat returns the file's stored size, or 0 if it is gone, and whether it is now compressed.
func (lf logFile) stat() (size int64, compressed bool) {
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

func (lf logFile) size() int64 {
	size, _ := lf.stat()
	return size
}

// estimateTextSize returns the file's uncompressed size, which for a compressed file is an estimate.
func (lf logFile) estimateTextSize() int64 {
	size, compressed := lf.stat()
	if compressed {
		return 10 * size
	}
	return size
}

// readHeadHash returns the checksum that identifies the file, or 0 if the file has no line or cannot be read.
func (lf logFile) readHeadHash() uint32 {
	head, _ := lf.ReadHeadHash() // reading the file reports the error
	return head
}

// lineStartAfter returns the start of the first line after an offset, or the end of the file if there is none. It returns 0 if
// the offset is not positive or the file is compressed.
func (lf logFile) lineStartAfter(offset int64) int64 {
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

// eachRecord calls visit for each record between two offsets.
func (lf logFile) eachRecord(ctx context.Context, begin, end int64, visit func(line []byte)) error {
	l, err := lf.openLines(begin)
	if err != nil {
		return ignoreEOFOrDamage(filesystem.IgnoreMissing(err))
	}
	defer l.close()
	l.assumeComplete = true
	for l.in.Offset < end {
		line, err := l.next(ctx)
		if err != nil {
			return ignoreEOFOrDamage(err)
		}
		if line != nil {
			visit(line)
		}
	}
	return nil
}

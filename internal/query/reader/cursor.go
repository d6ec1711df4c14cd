package reader

import (
	"bytes"
	"context"
	"hash/crc32"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Cursor is the position after a record of one source. Unlike a [layout.Cursor] it needs no journal, because it identifies
// the file and the record by their content.
type Cursor struct {
	HeadHash    uint32 `json:"head"` // identifies the file; 0 means before all records
	Offset      int64  `json:"offset"`
	EndChecksum uint32 `json:"end"` // checksum of the end of the line
}

// cursorAfter returns the cursor after a line. raw is the unmodified line with its newline, and offset is its end.
func cursorAfter(head uint32, offset int64, raw []byte) Cursor {
	return Cursor{head, offset, crc32.ChecksumIEEE(raw[max(0, len(raw)-lineSuffixLen):])}
}

// emitWithCursors emits the lines that start before end one at a time, each with its cursor.
func (r *reader) emitWithCursors(ctx context.Context, l *lineReader, end int64) error {
	if r.searcher == nil {
		r.searcher = &searcher{scanner: filter.NewScanner(r.Prefilter)}
	}
	return l.eachBlock(ctx, end, func(block []byte) error {
		r.bytesRead += int64(len(block))
		offset, at := l.in.Offset-int64(len(block)), 0
		showUpTo := func(to int, ruledOut bool) error {
			for raw := range bytes.Lines(block[at:to]) {
				at += len(raw)
				r.cursor, r.failsPrefilter = cursorAfter(r.cursor.HeadHash, offset+int64(at), raw), ruledOut
				if err := r.processRawLine(raw[:len(raw)-1]); err != nil {
					return err
				}
			}
			return nil
		}
		for begin, newline := range r.searcher.scanner.Candidates(block) {
			if err := showUpTo(begin, true); err != nil {
				return err
			}
			if err := showUpTo(newline+1, false); err != nil {
				return err
			}
		}
		return showUpTo(len(block), true)
	})
}

// find returns the cursor's position, or false if its file is gone. If the record is no longer at its offset, as after a
// power cut, the position is the start of the file.
func (c Cursor) find(all []logFile) (position, bool) {
	for i, p := range slices.Backward(all) {
		if p.readHeadHash() != c.HeadHash {
			continue
		}
		l, err := p.openLines(max(0, c.Offset-lineSuffixLen))
		if err != nil {
			return position{file: i}, true // reading the file reports the error
		}
		defer l.close()
		if _, err := l.in.Next(); err != nil || cursorAfter(c.HeadHash, l.in.Offset, l.in.Raw()) != c {
			return position{file: i}, true
		}
		return position{i, c.Offset}, true
	}
	return position{}, false
}

// committedOffset returns the offset up to which a file holds committed records. It returns math.MaxInt64, meaning the whole
// file, for a rotated file or one that no journal describes.
func (s Source) committedOffset(p logFile) int64 {
	size := p.size() // before the journal: a new generation is in the journal before its file gets any bytes
	place, err := layout.ReadCommittedCursor(s.Dir, s.Name)
	inJournal := err == nil && place.Generation != 0
	if p.ActiveHandle == nil || !inJournal || !layout.SameFile(s.Path, p.ActiveHandle) {
		return math.MaxInt64
	}
	if 0 < place.Offset && place.Offset < size && !bytes.HasSuffix(readBytesBefore(p.ActiveHandle, place.Offset), []byte("}\n")) {
		return math.MaxInt64 // no record ends at the offset, so another tool has rewritten the file
	}
	return min(size, place.Offset)
}

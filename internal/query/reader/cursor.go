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

// A Cursor stands behind a record of one source. Unlike a [layout.Place] it needs no journal: it goes by what the files hold.
type Cursor struct {
	Head   uint32 `json:"head"` // of the file; 0: before all records
	Offset int64  `json:"offset"`
	End    uint32 `json:"end"` // checksum of the end of the line
}

// cursorBehind takes a line as it stands in the text, with its newline, and the offset behind it.
func cursorBehind(head uint32, offset int64, raw []byte) Cursor {
	return Cursor{head, offset, crc32.ChecksumIEEE(raw[max(0, len(raw)-endSize):])}
}

// eachLine shows the lines that begin before an offset one by one, each with its cursor.
func (r *reader) eachLine(ctx context.Context, l *lines, end int64) error {
	if r.searcher == nil {
		r.searcher = &searcher{scan: filter.NewScan(r.Sift)}
	}
	return l.blocks(ctx, end, func(block []byte) error {
		r.read += int64(len(block))
		offset, at := l.in.Offset-int64(len(block)), 0
		showUpTo := func(to int, ruledOut bool) error {
			for raw := range bytes.Lines(block[at:to]) {
				at += len(raw)
				r.at, r.ruledOut = cursorBehind(r.at.Head, offset+int64(at), raw), ruledOut
				if err := r.stored(raw[:len(raw)-1]); err != nil {
					return err
				}
			}
			return nil
		}
		for begin, newline := range r.searcher.scan.Candidates(block) {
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

// find returns the cursor's position; false if its file is gone. If the record is no longer where it was, as after a power
// cut, the position is the beginning of the file.
func (c Cursor) find(all []part) (position, bool) {
	for i, p := range slices.Backward(all) {
		if p.head() != c.Head {
			continue
		}
		l, err := p.lines(max(0, c.Offset-endSize))
		if err != nil {
			return position{part: i}, true // whoever reads there meets the error
		}
		defer l.close()
		if _, err := l.in.Next(); err != nil || cursorBehind(c.Head, l.in.Offset, l.in.Raw()) != c {
			return position{part: i}, true
		}
		return position{i, c.Offset}, true
	}
	return position{}, false
}

// committed returns how far a file may be read by one who wants committed records only. Without a journal that describes the
// file, that is all of it.
func (s Source) committed(p part) int64 {
	size := p.size() // first: a file gets bytes only after the journal has got its generation
	place, err := layout.Committed(s.Dir, s.Name)
	if p.Active == nil || err != nil || place.Generation == 0 || !layout.SameFile(s.Path, p.Active) {
		return math.MaxInt64
	}
	if 0 < place.Offset && place.Offset < size && !bytes.HasSuffix(endAt(p.Active, place.Offset), []byte("}\n")) {
		return math.MaxInt64 // another tool has rewritten it
	}
	return min(size, place.Offset)
}

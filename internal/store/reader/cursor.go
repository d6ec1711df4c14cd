package reader

import (
	"bytes"
	"hash/crc32"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Cursor stands behind a record of one source. Unlike a [layout.Place] it needs no journal: it goes by what the files hold.
type Cursor struct {
	Head   uint32 `json:"head"` // of the file; 0: before all records
	Offset int64  `json:"offset"`
	End    uint32 `json:"end"` // checksum of the end of the line
}

func (l *lines) cursor(head uint32) Cursor {
	raw := l.in.Raw()
	return Cursor{head, l.in.Offset, crc32.ChecksumIEEE(raw[max(0, len(raw)-endSize):])}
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
		if _, err := l.in.Next(); err != nil || l.cursor(c.Head) != c {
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

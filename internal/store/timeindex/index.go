// Package timeindex lets a reader skip the parts of a JSON log that hold no record since a given time, or none of a level.
//
// Records stand in the order of their commits and carry any time that a program gave them, so no sample of a file says what
// its other lines hold. The writer therefore notes the newest time of each zone of a file. The index is only a shortcut:
// what it does not cover is read.
package timeindex

import (
	"hash/crc32"
	"io"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	version = 1
	endSize = 64 // of a line's end: enough for its run and seq
)

// A Zone is some whole lines of one file, and one line of the index.
type Zone struct {
	Version int    `json:"version"`
	Log     string `json:"log"`  // its name below the directory
	Head    uint32 `json:"head"` // which of its files: see layout.HeadOf
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	End     uint32 `json:"end"` // checksum of the bytes before To
	Newest  string `json:"newest"`
	Worst   int8   `json:"worst,omitempty"` // the most severe level; 0: not known
	Last    bool   `json:"last,omitempty"`  // the file ends here
}

// An Index has zones by the head of their file, in order.
type Index map[uint32][]Zone

// Before returns the zones of a log whose records are all older than t, or all less severe than level, unless that is 0.
func Before(dir, name string, t time.Time, level record.Level) Index {
	index, limit := Index{}, t.UTC().Format(jsonline.TimeLayout)
	for _, z := range layout.ReadNotes[Zone](dir, layout.Times) {
		if z.Version != version || z.Log != name || z.To <= z.From {
			continue
		}
		zones := index[z.Head]
		for len(zones) > 0 && zones[len(zones)-1].To > z.From { // recovery has cut the file
			zones = zones[:len(zones)-1]
		}
		if z.Newest < limit || z.Worst != 0 && record.Level(z.Worst) < level {
			zones = append(zones, z)
		}
		index[z.Head] = zones
	}
	return index
}

// Skip returns the zones of a file that need not be read. A compressed file is skipped as a whole or not at all.
func (x Index) Skip(f layout.File) (zones []Zone, whole bool) {
	if len(x) == 0 {
		return nil, false
	}
	h, done, err := f.Open()
	if err != nil {
		return nil, false // reading the file reports it
	}
	defer done()
	head, _ := f.Head()
	if zones = x[head]; !layout.Packed(h) {
		return slices.DeleteFunc(slices.Clone(zones), func(z Zone) bool { return !z.standsIn(h) }), false
	}
	var covered int64
	for _, z := range zones {
		if z.From != covered {
			return nil, false
		}
		covered, whole = z.To, z.Last
	}
	return nil, whole
}

// standsIn reports whether a file still has the zone's last record at the zone's end. It may have been edited.
func (z Zone) standsIn(file io.ReaderAt) bool {
	var end [endSize]byte
	_, err := file.ReadAt(end[:], z.To-endSize)
	return err == nil && crc32.ChecksumIEEE(end[:]) == z.End
}

// Package timeindex lets a reader skip the parts of a JSON log that hold no record of a period, a level or a job.
//
// Records are in the order of their commits and carry any time that a program gave them, so no sample of a file says what
// its other lines hold. The index therefore describes each zone of a file. It is only a cache: what it does not cover is read.
//
//	writer.go   the writer notes the times of large zones; compact.go joins small ones
//	summary.go  a reader counts the zones that it needs, by job
//	cache.go    and saves them for the next; format.go encodes them
package timeindex

import (
	"fmt"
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

// Bounds are the offsets and times of a zone: some whole lines of one file.
type Bounds struct {
	From   int64  `json:"from"`
	To     int64  `json:"to"`
	End    uint32 `json:"end"`              // checksum of the bytes before To
	Oldest string `json:"oldest,omitempty"` // "": not known
	Newest string `json:"newest"`
}

// A Zone is one line of layout.Times.
type Zone struct {
	Version int    `json:"version"`
	Log     string `json:"log"`  // its name below the directory
	Head    uint32 `json:"head"` // which of its files: see layout.HeadOf
	Bounds
	Worst int8   `json:"worst,omitempty"` // the most severe level; 0: not known
	Last  bool   `json:"last,omitempty"`  // the file ends here
	Sum   uint32 `json:"sum,omitempty"`   // checksum of the other fields; older releases write neither it nor Oldest
}

// sealed returns the zone with its checksum.
func (z Zone) sealed() Zone {
	z.Sum = crc32.ChecksumIEEE(fmt.Appendln(make([]byte, 0, 160), z.Log, z.Head, z.From, z.To, z.End, z.Oldest, z.Newest, z.Worst, z.Last))
	return z
}

func (z Zone) valid() bool {
	if z.Version != version || z.To <= z.From {
		return false
	}
	if z.Sum == 0 && z.Oldest == "" {
		_, err := time.Parse(time.RFC3339, z.Newest)
		return err == nil
	}
	return z == z.sealed()
}

// A Period is the times that are asked for, as they are in a line. The zero value has all.
type Period struct{ Since, Until string }

// PeriodOf excludes until. A zero time is no limit.
func PeriodOf(since, until time.Time) (p Period) {
	if !since.IsZero() {
		p.Since = since.UTC().Format(jsonline.TimeLayout)
	}
	if !until.IsZero() {
		p.Until = until.UTC().Format(jsonline.TimeLayout)
	}
	return p
}

// Misses reports whether a zone has no record of the period.
func (p Period) Misses(z Bounds) bool {
	later := p.Until != "" && z.Oldest >= p.Until
	return later || z.Newest < p.Since
}

// An Index has zones by the head of their file, in order.
type Index map[uint32][]Zone

// Outside returns the zones of a log whose records are all outside a period, or all less severe than level, unless that is 0.
func Outside(dir, name string, period Period, level record.Level) Index {
	index := Index{}
	for _, z := range layout.ReadNotes[Zone](dir, layout.Times) {
		if z.Log != name || !z.valid() {
			continue
		}
		zones := index[z.Head]
		for len(zones) > 0 && zones[len(zones)-1].To > z.From { // recovery has cut the file
			zones = zones[:len(zones)-1]
		}
		if period.Misses(z.Bounds) || z.Worst != 0 && record.Level(z.Worst) < level {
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
func (z Bounds) standsIn(file io.ReaderAt) bool {
	var end [endSize]byte
	_, err := file.ReadAt(end[:], z.To-endSize)
	return err == nil && crc32.ChecksumIEEE(end[:]) == z.End
}

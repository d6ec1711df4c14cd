// Package timeindex lets a reader skip the parts of a JSON log that hold no record of a period, a level or a job.
//
// Records are in commit order and carry whatever time the program gave them, so sampling a file reveals nothing about its
// other lines. The index therefore describes each zone, a range of whole lines in one file. It is only a cache: readers read
// whatever it does not cover.
//
// The writer appends a line to its index for each zone, at rotation and at shutdown, and does not sync it. The line has
// the byte range, its oldest and newest time, and its most severe level, which serves a job's final report. A reader
// recognizes a file by its first line, and checks that an uncompressed range still ends in the same record. The index
// does not cover files with placeholders in their path, the last range before a kill, or its own older half once it
// reaches 4 MiB.
//
// A reader's summaries are saved in one checksummed file for each log file, for committed text only. A reader checks
// that they still match the log file, and otherwise counts it again. The state files jobs and starts are separate, since
// they hold facts that the log does not.
//
//	index.go    zones, and the lookup of those that a reader can skip
//	writer.go   the log's writer records the times of large zones, and merges small ones
//	summary.go  a reader summarizes the zones that it needs, with counts by job; runlist.go lists their runs
//	cache.go    it saves the summaries for later readers; format.go encodes them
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
	version        = 1
	endChecksumLen = 64 // bytes at a zone's end that are checksummed; enough for the last line's run and seq
)

// Bounds are the offsets and the time range of a zone, which is a range of whole lines in one file.
type Bounds struct {
	From        int64  `json:"from"`
	To          int64  `json:"to"`
	EndChecksum uint32 `json:"end"`              // checksum of the endChecksumLen bytes before To
	OldestTime  string `json:"oldest,omitempty"` // "" if unknown
	NewestTime  string `json:"newest"`
}

// A Zone is one line of layout.TimeIndexFile.
type Zone struct {
	Version  int    `json:"version"`
	LogName  string `json:"log"`  // the log's name, relative to the directory
	HeadHash uint32 `json:"head"` // identifies the file; see layout.HeadHash
	Bounds
	MaxLevel int8   `json:"worst,omitempty"` // the most severe level; 0 if unknown
	EndsFile bool   `json:"last,omitempty"`  // the file ends here
	Checksum uint32 `json:"sum,omitempty"`   // of the other fields; in version 1 it is optional, as is OldestTime
}

// withChecksum returns the zone with Checksum set.
func (z Zone) withChecksum() Zone {
	z.Checksum = crc32.ChecksumIEEE(fmt.Appendln(make([]byte, 0, 160),
		z.LogName, z.HeadHash, z.From, z.To, z.EndChecksum, z.OldestTime, z.NewestTime, z.MaxLevel, z.EndsFile))
	return z
}

func (z Zone) valid() bool {
	if z.Version != version || z.To <= z.From {
		return false
	}
	if z.Checksum == 0 && z.OldestTime == "" {
		_, err := time.Parse(time.RFC3339, z.NewestTime)
		return err == nil
	}
	return z == z.withChecksum()
}

// A Period is a requested time range, formatted as in a line. The zero value covers all times.
type Period struct{ Since, Until string }

// PeriodOf returns the period from since up to, but not including, until. A zero time means no limit.
func PeriodOf(since, until time.Time) (p Period) {
	if !since.IsZero() {
		p.Since = since.UTC().Format(jsonline.TimeLayout)
	}
	if !until.IsZero() {
		p.Until = until.UTC().Format(jsonline.TimeLayout)
	}
	return p
}

// Excludes reports whether a zone has no record of the period.
func (p Period) Excludes(z Bounds) bool {
	later := p.Until != "" && z.OldestTime >= p.Until
	return later || z.NewestTime < p.Since
}

// An Index maps the head of a file to its zones, in order.
type Index map[uint32][]Zone

// LoadSkippable returns the zones of a log whose records are all outside a period or, unless level is 0, all less severe than
// level.
func LoadSkippable(dir, name string, period Period, level record.Level) Index {
	index := Index{}
	for _, z := range layout.ReadStateEntries[Zone](dir, layout.TimeIndexFile) {
		if z.LogName != name || !z.valid() {
			continue
		}
		zones := index[z.HeadHash]
		for len(zones) > 0 && zones[len(zones)-1].To > z.From { // crash recovery truncated the file
			zones = zones[:len(zones)-1]
		}
		if period.Excludes(z.Bounds) || z.MaxLevel != 0 && record.Level(z.MaxLevel) < level {
			zones = append(zones, z)
		}
		index[z.HeadHash] = zones
	}
	return index
}

// SkippableZones returns the zones of a file that need not be read. A compressed file is skipped entirely or not at all: there
// are then no zones, and skipAll reports which.
func (idx Index) SkippableZones(f layout.File) (zones []Zone, skipAll bool) {
	if len(idx) == 0 {
		return nil, false
	}
	h, done, err := f.Open()
	if err != nil {
		return nil, false // reading the file reports the error
	}
	defer done()
	head, _ := f.ReadHeadHash()
	zones = idx[head]
	if !layout.IsCompressed(h) {
		return slices.DeleteFunc(slices.Clone(zones), func(z Zone) bool { return !z.matchesFile(h) }), false
	}
	var covered int64
	for _, z := range zones {
		if z.From != covered {
			return nil, false
		}
		covered, skipAll = z.To, z.EndsFile
	}
	return nil, skipAll
}

// matchesFile reports whether the file still has the zone's last record at the zone's end. It may have been edited.
func (b Bounds) matchesFile(file io.ReaderAt) bool {
	var end [endChecksumLen]byte
	_, err := file.ReadAt(end[:], b.To-endChecksumLen)
	return err == nil && crc32.ChecksumIEEE(end[:]) == b.EndChecksum
}

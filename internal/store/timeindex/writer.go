package timeindex

import (
	"bytes"
	"cmp"
	"encoding/json"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// zoneSize is the size at which the writer ends a zone. Reading that much takes on the order of 10 ms.
const zoneSize = 16 << 20

// A Writer indexes one log. Only the goroutine that writes the log may use it.
type Writer struct {
	dir         string
	generation  uint64
	pendingZone Zone // not yet in the index
}

// NewWriter returns a Writer for the log with the given name in dir. The caller must hold the directory's lock.
func NewWriter(dir, name string) *Writer {
	compact(dir)
	return &Writer{dir: dir, pendingZone: Zone{Version: version, LogName: name}}
}

// Observe must be called after every write of whole lines, with the place at which they start. The write may still be rolled
// back.
func (w *Writer) Observe(at layout.Cursor, lines []byte) {
	z := &w.pendingZone
	jumped := at != layout.Cursor{Generation: w.generation, Offset: z.To}
	if jumped || z.To-z.From >= zoneSize {
		z.EndsFile = at.Generation != w.generation
		w.Flush()
	}
	if jumped {
		w.generation, z.From, z.EndsFile, z.HeadHash = at.Generation, at.Offset, false, w.readHeadHash(at, lines)
	}
	oldest, newest := jsonline.UnsafeBytes(z.OldestTime), jsonline.UnsafeBytes(z.NewestTime)
	for line := range bytes.Lines(lines) {
		const from, to = len(jsonline.HeadOpen), len(jsonline.HeadOpen) + jsonline.TimeLen
		if len(line) > to && bytes.Compare(line[from:to], newest) > 0 {
			newest = line[from:to]
		}
		if len(line) > to && (len(oldest) == 0 || bytes.Compare(line[from:to], oldest) < 0) {
			oldest = line[from:to]
		}
		level, _ := jsonline.ScanLevel(line)
		z.MaxLevel = max(z.MaxLevel, cmp.Or(level, math.MaxInt8)) // a line in another layout may have any level
	}
	z.OldestTime, z.NewestTime = string(oldest), string(newest)
	z.To, z.EndChecksum = at.Offset+int64(len(lines)), crc32.ChecksumIEEE(lines[max(0, len(lines)-endChecksumLen):])
	if jumped && at.Offset > 0 {
		w.Flush() // immediately, since this zone invalidates those that crash recovery truncated
	}
}

func (w *Writer) readHeadHash(at layout.Cursor, lines []byte) uint32 {
	first, _, _ := bytes.Cut(lines, []byte{'\n'})
	if at.Offset > 0 {
		first, _ = layout.File{Path: filepath.Join(w.dir, w.pendingZone.LogName)}.FirstLine() // on an error, the file is not indexed
	}
	return layout.HeadHash(first)
}

// Flush adds what was written so far to the index.
func (w *Writer) Flush() {
	z := &w.pendingZone
	if z.To > z.From && z.HeadHash != 0 {
		_ = layout.AppendStateEntry(w.dir, layout.TimeIndexFile, z.withChecksum()) // on an error, readers cannot skip the zone
	}
	z.From, z.OldestTime, z.NewestTime, z.MaxLevel = z.To, "", "", 0
}

const (
	// compactAbove is the index size from which compaction is tried. Such an index takes about a millisecond to read.
	compactAbove = 32 << 10
	// minZonesRemoved is how many zones a compaction must remove to be saved.
	minZonesRemoved = 100
)

// compact merges small adjacent zones. Each collector start adds some, and each job's final report reads them all.
func compact(dir string) {
	path := layout.StatePath(dir, layout.TimeIndexFile)
	if info, err := os.Stat(path); err != nil || info.Size() < compactAbove {
		return
	}
	zones := layout.ReadStateEntries[Zone](dir, layout.TimeIndexFile)
	merged := mergeZones(slices.DeleteFunc(zones, func(z Zone) bool { return !z.valid() }))
	if len(zones)-len(merged) < minZonesRemoved {
		return
	}
	var text []byte
	for _, z := range merged {
		line, _ := json.Marshal(z.withChecksum()) // cannot fail: only numbers, strings and a bool
		text = append(append(text, '\n'), line...)
	}
	_ = statefile.Save(path, text, statefile.ModeShared) // on an error, the uncompacted index remains valid
}

// mergeZones merges adjacent zones, as if a single writer had produced them.
func mergeZones(zones []Zone) (merged []Zone) {
	type file struct {
		log  string
		head uint32
	}
	last := map[file]int{} // index in merged of each file's last zone
	for _, z := range zones {
		f := file{z.LogName, z.HeadHash}
		if i, ok := last[f]; !ok || !merged[i].extend(z) {
			last[f], merged = len(merged), append(merged, z)
		}
	}
	return merged
}

// extend merges next, a later zone of the same file, into z and reports whether it did. It does so only if next directly
// follows z and the result is at most zoneSize.
func (z *Zone) extend(next Zone) bool {
	if z.EndsFile || z.To != next.From || next.To-z.From > zoneSize {
		return false
	}
	next.From, next.OldestTime, next.NewestTime = z.From, min(z.OldestTime, next.OldestTime), max(z.NewestTime, next.NewestTime)
	if z.MaxLevel == 0 || next.MaxLevel == 0 {
		next.MaxLevel = 0
	} else {
		next.MaxLevel = max(z.MaxLevel, next.MaxLevel)
	}
	*z = next
	return true
}

package timeindex

import (
	"encoding/json"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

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
	zones := layout.ReadEntries[Zone](dir, layout.TimeIndexFile)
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
		f := file{z.Log, z.HeadHash}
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
	next.From, next.Oldest, next.Newest = z.From, min(z.Oldest, next.Oldest), max(z.Newest, next.Newest)
	if z.MaxLevel == 0 || next.MaxLevel == 0 {
		next.MaxLevel = 0
	} else {
		next.MaxLevel = max(z.MaxLevel, next.MaxLevel)
	}
	*z = next
	return true
}

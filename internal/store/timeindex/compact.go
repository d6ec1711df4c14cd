package timeindex

import (
	"encoding/json"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const (
	// compactAbove is the size of an index that takes about a millisecond to read.
	compactAbove = 32 << 10
	// worthSaving is how many zones a compaction must remove.
	worthSaving = 100
)

// compact joins small neighbouring zones. Each start of a collector adds some, and the report at the end of each job reads all.
func compact(dir string) {
	path := layout.State(dir, layout.Times)
	if info, err := os.Stat(path); err != nil || info.Size() < compactAbove {
		return
	}
	zones := layout.ReadNotes[Zone](dir, layout.Times)
	joined := join(slices.DeleteFunc(zones, func(z Zone) bool { return !z.valid() }))
	if len(zones)-len(joined) < worthSaving {
		return
	}
	var text []byte
	for _, z := range joined {
		line, _ := json.Marshal(z.sealed()) // numbers and strings
		text = append(append(text, '\n'), line...)
	}
	_ = statefile.Save(path, text, statefile.Shared) // the long index is as true
}

// join returns the zones as one writer would have made them.
func join(zones []Zone) (joined []Zone) {
	type file struct {
		log  string
		head uint32
	}
	last := map[file]int{} // in joined
	for _, z := range zones {
		f := file{z.Log, z.Head}
		if i, ok := last[f]; !ok || !joined[i].extend(z) {
			last[f], joined = len(joined), append(joined, z)
		}
	}
	return joined
}

// extend adds a later zone of the same file, if it follows directly and both are small enough.
func (z *Zone) extend(next Zone) bool {
	if z.Last || z.To != next.From || next.To-z.From > zoneSize {
		return false
	}
	next.From, next.Oldest, next.Newest = z.From, min(z.Oldest, next.Oldest), max(z.Newest, next.Newest)
	if z.Worst == 0 || next.Worst == 0 {
		next.Worst = 0
	} else {
		next.Worst = max(z.Worst, next.Worst)
	}
	*z = next
	return true
}

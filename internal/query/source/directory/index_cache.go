package directory

import (
	"os"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// maxKeptSummaries bounds the memory, in bytes, of the summaries that are kept for reuse. They list every run, so those of an
// old log do not fit.
const maxKeptSummaries = 8 << 20

// memoryOf estimates the bytes that summaries take.
func memoryOf(zones []*timeindex.Summary) (size int) {
	const perZone, perJob = 200, 300
	for _, z := range zones {
		size += perZone + len(z.BoundaryLine)
		for _, counts := range z.Jobs {
			size += perJob + counts.Runs.Size()
		}
	}
	return size
}

// An indexCache caches summaries across the queries of one command, such as those for a job's number, location and ending.
// As far as they fit, summaries are thus loaded once, and counted once even where they cannot be saved. A nil indexCache caches
// nothing.
type indexCache struct {
	mu     sync.Mutex
	byPath map[string]timeindex.FileSummaries
	memory int // of byPath
}

func (c *indexCache) put(p logfile.File, f timeindex.FileSummaries) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.memory -= memoryOf(c.byPath[p.Path].Zones)
	delete(c.byPath, p.Path)
	size := memoryOf(f.Zones)
	if c.memory+size > maxKeptSummaries {
		return
	}
	if c.byPath == nil {
		c.byPath = map[string]timeindex.FileSummaries{}
	}
	f.Zones = slices.Clone(f.Zones)
	c.byPath[p.Path] = f
	c.memory += size
}

// get returns a file's cached summaries, and whether they exist and the file is unchanged.
func (c *indexCache) get(p logfile.File) (f timeindex.FileSummaries, ok bool) {
	if c == nil {
		return f, false
	}
	c.mu.Lock()
	f, ok = c.byPath[p.Path]
	c.mu.Unlock()
	f.Zones = slices.Clone(f.Zones)
	return f, ok && isUnchanged(p, f)
}

// isUnchanged reports whether a file is as it was when f was loaded.
func isUnchanged(p logfile.File, f timeindex.FileSummaries) bool {
	var info os.FileInfo // nil after an error
	if p.ActiveHandle != nil {
		info, _ = p.ActiveHandle.Stat()
	} else if p.Scheme != layout.SchemeNumbered { // logrotate may have given a numbered name to another file
		info, _ = os.Stat(p.Path)
	}
	return f.IsCurrentFor(info)
}

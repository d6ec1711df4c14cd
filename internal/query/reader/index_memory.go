package reader

import (
	"os"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// An indexMemory caches summaries across the queries of one command, such as those for a job's number, location and ending.
// Summaries are thus loaded once, and counted once even where they cannot be saved. A nil indexMemory caches nothing.
type indexMemory struct {
	byPath sync.Map
	jobIDs sync.Map // by number
}

func (m *indexMemory) keep(p part, f timeindex.File) {
	if m != nil {
		f.Zones = slices.Clone(f.Zones)
		m.byPath.Store(p.Path, f)
	}
}

// recall returns a file's cached summaries, and whether they exist and the file is unchanged.
func (m *indexMemory) recall(p part) (f timeindex.File, ok bool) {
	if m == nil {
		return f, false
	}
	kept, ok := m.byPath.Load(p.Path)
	if !ok {
		return f, false
	}
	var info os.FileInfo // nil after an error
	if p.Active != nil {
		info, _ = p.Active.Stat()
	} else if p.Scheme != layout.Counted { // logrotate may have given a Counted name to another file
		info, _ = os.Stat(p.Path)
	}
	f = kept.(timeindex.File)
	f.Zones = slices.Clone(f.Zones)
	return f, f.Describes(info)
}

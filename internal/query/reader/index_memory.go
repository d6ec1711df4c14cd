package reader

import (
	"os"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// An indexMemory keeps summaries from one question of a command to the next: the job's number, its place, its ending. So they are
// loaded once, and counted once where they cannot be saved. A nil one keeps nothing.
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

// recall returns the summaries of a file that has not changed since.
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
	} else if p.Scheme != layout.Counted { // such a name may be another file's by now
		info, _ = os.Stat(p.Path)
	}
	f = kept.(timeindex.File)
	f.Zones = slices.Clone(f.Zones)
	return f, f.Describes(info)
}

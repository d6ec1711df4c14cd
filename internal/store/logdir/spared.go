package logdir

import (
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const sparedVersion = 1

// sparedLogs lists the logs that have been reported as Spared. It is saved, so that a user's file does not cause a warning in
// every job.
type sparedLogs struct {
	Version int      `json:"version"`
	Names   []string `json:"logs"` // sorted
}

// Why a log is spared, and what the user can do. Only an unowned log may be deleted: verify still expects a shared one.
const (
	unownedAdvice = "its name matches a handler's path, but another program or handler may have written it; " +
		"delete it and its rotated files if you do not need them"
	sharedAdvice = "several handlers may have written it, so the widest of their limits apply; " +
		"give them paths that do not match the same name"
)

// reportSpared reports each of the logs that a sweep has spared, unless that was done before. Those in members have several
// possible owners, and the others none.
func (d *Dir) reportSpared(names []string, members map[string]LogTemplate, l listCache) {
	if len(names) == 0 {
		return
	}
	path := layout.StatePath(d.path, layout.SparedFile)
	if d.spared.Version == 0 {
		_, _ = statefile.Load(path, sparedVersion, &d.spared) // after an error the warnings are repeated
	}
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, reported := slices.BinarySearch(d.spared.Names, name)
		return reported
	})
	if len(names) == 0 {
		return
	}
	for _, name := range names {
		advice := unownedAdvice
		if _, owned := members[name]; owned {
			advice = sharedAdvice
		}
		d.opts.OnEvent(Event{Kind: Spared, Path: d.absPath(name), Detail: advice})
	}
	names = append(names, slices.DeleteFunc(d.spared.Names, func(name string) bool { return d.isGone(name, l) })...)
	slices.Sort(names)
	d.spared = sparedLogs{Version: sparedVersion, Names: names}
	_ = statefile.SaveJSON(path, d.spared, statefile.ModePrivate)
}

// disown removes a log that no handler owns from the catalog, so that deleting its files is no loss.
func (d *Dir) disown(e *journal.Entry, name string) {
	s := d.history.Base
	if st, known := s.Files[name]; known {
		e.ClosedGenerations = append(e.ClosedGenerations, st.CatalogEntry())
	}
	if len(s.CatalogEntries(name)) > 0 {
		e.Retired = append(e.Retired, journal.Retirement{Path: name})
	}
}

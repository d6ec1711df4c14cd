package logdir

import (
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const sparedVersion = 1

// sparedLogs lists the logs that have been reported as Spared. It is saved, so that a user's file does not cause a warning in
// every job.
type sparedLogs struct {
	Version int      `json:"version"`
	Names   []string `json:"logs"` // sorted
}

// reportSpared reports each of the logs that a sweep has spared, unless that was done before.
func (d *Dir) reportSpared(names []string, l listCache) {
	if len(names) == 0 {
		return
	}
	path := layout.StatePath(d.path, layout.SparedFile)
	if d.spared.Version == 0 {
		_, _ = statefile.Load(path, sparedVersion, &d.spared) // after an error the warnings are repeated
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		_, reported := slices.BinarySearch(d.spared.Names, name)
		return reported
	})
	if len(names) == 0 {
		return
	}
	for _, name := range names {
		d.opts.OnEvent(Event{Kind: Spared, Path: d.absPath(name),
			Detail: "its name matches a handler's path, but another program or handler may have written it; " +
				"delete it and its rotated files if you do not need them"})
	}
	names = append(names, slices.DeleteFunc(d.spared.Names, func(name string) bool { return d.isGone(name, l) })...)
	slices.Sort(names)
	d.spared = sparedLogs{Version: sparedVersion, Names: names}
	_ = statefile.SaveJSON(path, d.spared, statefile.ModePrivate)
}

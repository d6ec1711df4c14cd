package logdir

import (
	"path"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// Where a Dir keeps its own files.
const (
	stateDir    = layout.StateDir
	lockName    = stateDir + "/" + layout.Lock
	journalName = stateDir + "/" + layout.Journal
	journalCopy = stateDir + "/" + layout.JournalCopy
)

// dirsAbove are the directories that a file is in, the innermost first, up to the root.
func dirsAbove(name string) []string {
	var dirs []string
	for name != "." {
		name = path.Dir(name)
		dirs = append(dirs, name)
	}
	return dirs
}

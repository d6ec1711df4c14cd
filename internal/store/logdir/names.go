package logdir

import (
	"path"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// Paths of a Dir's state files, relative to the directory.
const (
	stateDir        = layout.StateDir
	lockName        = stateDir + "/" + layout.LockFile
	journalName     = stateDir + "/" + layout.JournalFile
	journalCopyName = stateDir + "/" + layout.JournalCopyFile
)

// parentDirs returns a file's parent directories, from the innermost up to ".".
func parentDirs(name string) []string {
	var dirs []string
	for name != "." {
		name = path.Dir(name)
		dirs = append(dirs, name)
	}
	return dirs
}

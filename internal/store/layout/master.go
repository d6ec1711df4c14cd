package layout

import (
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Names in StateDir that only an embedded master writes.
const (
	Deaths       = "deaths"      // how workers and the master ended, kept until that is in the log
	Terms        = "terms.json"  // the master's settings, which jobs that share the directory adopt
	OtherBuffers = "buffer-dirs" // buffer directories outside the log directory, one per line
)

// BufferDirs lists the directories in which workers of this log's masters have kept buffers. Some may not exist, or be on
// another machine's disk.
func BufferDirs(dir string) []string {
	dirs := []string{State(dir, Buffers)}
	text, _ := filesystem.ReadFile(State(dir, OtherBuffers)) // most logs have none
	for line := range strings.Lines(string(text)) {
		dirs = append(dirs, strings.TrimSuffix(line, "\n"))
	}
	return dirs
}

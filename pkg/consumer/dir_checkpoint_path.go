package consumer

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A durable name has a checkpoint for each JSON file that it reads: NAME.json, NAME@2.json and so on. Their content says
// which file, so that a checkpoint can follow a file that is renamed.

// A filePosition is the part of a checkpoint that ties it to a log file.
type filePosition struct {
	Cursor reader.Cursor `json:"cursor"`
	File   string        `json:"file,omitempty"` // optional in version 1; also "" if the log did not exist yet
	IsMain bool          `json:"main,omitempty"` // it was read as the directory's main log, whose name may change
}

// checkpointPath returns the source's checkpoint, which may not exist yet. prefix is the path up to and including NAME.
func checkpointPath(prefix string, source reader.SourceInfo) string {
	existing := listCheckpoints(prefix)
	saved := make([]filePosition, len(existing))
	for i, path := range existing {
		// A damaged one names no file, so it is chosen below, and loading it reports the error.
		_, _ = statefile.Load(path, checkpointVersion, &saved[i])
		if saved[i].File == source.Name {
			return path
		}
	}
	for i, path := range existing {
		if saved[i].continuesIn(source) {
			return path
		}
	}
	path := prefix + ".json"
	for n := 2; slices.Contains(existing, path); n++ {
		path = fmt.Sprintf("%s@%d.json", prefix, n)
	}
	return path
}

func listCheckpoints(prefix string) (paths []string) {
	dir := filepath.Dir(prefix)
	entries, _ := os.ReadDir(dir) // loading the first checkpoint reports a failure
	for _, entry := range entries {
		stem, isJSON := strings.CutSuffix(entry.Name(), ".json")
		name, _, _ := strings.Cut(stem, "@")
		if isJSON && name == filepath.Base(prefix) {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths
}

// continuesIn reports whether a position is the source's, although it does not have the source's name.
func (p filePosition) continuesIn(source reader.SourceInfo) bool {
	switch {
	case p.IsMain && !source.NamedByUser:
		return true
	case p.File != "": // only if that file was renamed
		return p.isIn(source.Path) && !p.isIn(filepath.Join(source.Dir, p.File))
	case p.isIn(source.Path):
		return true
	}
	logs, _ := layout.ListLogs(source.Dir) // without them, no other file is known to own it
	return !slices.ContainsFunc(logs, func(l layout.Log) bool { return !l.Handler.Former && p.isIn(l.Path) })
}

// isIn reports whether the cursor points into a log file, or into one of its rotated files.
func (p filePosition) isIn(path string) bool {
	files, done, err := logfile.List(path)
	if err != nil {
		return false
	}
	defer done()
	head := p.Cursor.HeadHash
	return head != 0 && slices.ContainsFunc(files, func(f logfile.File) bool { return f.Head() == head })
}

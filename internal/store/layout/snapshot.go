package layout

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A Snapshot lists many logs while reading each directory only once. Use it only for directories that are not being written
// to.
type Snapshot map[string]map[string][]string // names of rotated files, by directory and log

// List is like the function List.
func (s Snapshot) List(path string) ([]File, error) {
	dir := filepath.Dir(path)
	if s[dir] == nil {
		entries, err := os.ReadDir(dir)
		if filesystem.IgnoreMissing(err) != nil {
			return nil, fmt.Errorf("list the log files: %w", err)
		}
		s[dir] = map[string][]string{}
		for _, e := range entries {
			if r, ok := ParseRotated(e.Name()); ok && !e.IsDir() {
				s[dir][r.Base] = append(s[dir][r.Base], e.Name())
			}
		}
	}
	all := rotatedAmong(path, s[dir][filepath.Base(path)])
	active, err := filesystem.Open(path)
	if err != nil {
		return all, filesystem.IgnoreMissing(err)
	}
	return append(all, File{Path: path, Active: active}), nil
}

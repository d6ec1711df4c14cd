package filesystem

import (
	"os"
	"path/filepath"
)

// maxDanglingLinks ends a cycle of symbolic links. Linux follows as many in one path.
const maxDanglingLinks = 40

// RealPath returns the absolute path with its symbolic links resolved, like realpath -m: a part that does not exist yet, or cannot
// be read, stays as it is. Use it to compare paths, not to guard access, since a link can change at any time.
func RealPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	missing := ""
	for links := 0; links <= maxDanglingLinks; {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			return filepath.Join(resolved, missing)
		}
		parent := filepath.Dir(path)
		if parent == path {
			break
		}
		target, err := os.Readlink(path)
		if err != nil {
			path, missing = parent, filepath.Join(filepath.Base(path), missing)
			continue
		}
		links++
		path = filepath.Clean(target)
		if !filepath.IsAbs(target) {
			path = filepath.Join(RealPath(parent), target)
		}
	}
	return filepath.Join(path, missing)
}

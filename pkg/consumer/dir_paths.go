package consumer

import (
	"os"
	"path/filepath"
	"runtime"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// absolutePaths resolves Dir and Dirs. Each loop opens them again, and the program may have changed its directory by then.
func (c Config) absolutePaths() []string {
	paths := c.paths()
	for i, path := range paths {
		switch {
		case remote.IsURL(path), remote.CheckPath(path) != nil:
		case len(paths) > 1 && mayBeExternal(path):
			paths[i] = absoluteExternalPath(path)
		default:
			paths[i] = absolutePath(path)
		}
	}
	return paths
}

// absolutePath resolves path as the system does. On Unix filepath.Abs does not: it starts from $PWD, which may be a symbolic
// link with another parent, or later another target. A path stays relative if this user cannot reach the working directory
// from the root.
func absolutePath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil && runtime.GOOS == "windows" {
		return absolute
	}
	workDir, err := os.Getwd()
	if err == nil {
		workDir, err = filepath.EvalSymlinks(workDir)
	}
	if err != nil || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(workDir, path)
}

// mayBeExternal reports whether a merge may read path as another program's file.
func mayBeExternal(path string) bool {
	file, err := reader.Locate(path)
	return err == nil && file.NamedByUser && !file.Handler.JSON
}

// absoluteExternalPath keeps the run of such a file, which derives from filepath.Abs. If that leads elsewhere, as when ".."
// leaves a symlinked working directory, path stays relative.
func absoluteExternalPath(path string) string {
	absolute, err := filepath.Abs(path)
	if err != nil || !filesystem.SameFile(filepath.Dir(absolute), filepath.Dir(path)) {
		return path
	}
	return absolute
}

package ring

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// ErrNotRegular is the Err of a link, pipe or directory that has a buffer file's name. It is not opened: a pipe would block.
var ErrNotRegular = errors.New("not a regular file")

// ErrSetAside is the Err of a damaged file that SetAside has renamed.
var ErrSetAside = errors.New("set aside with its records")

// A Listed is a snapshot of a buffer file, taken by Glance when its directory was listed.
type Listed struct {
	Path  string
	Info  Info
	Stats Stats
	Err   error // why the header could not be read; Stats is then zero
}

// List returns the buffer files in dir whose names begin with prefix, by name. Their owners may be alive. A file that
// is removed during the call is omitted: it has been delivered.
func List(dir, prefix string) ([]Listed, error) {
	entries, err := os.ReadDir(dir)
	var files []Listed
	for _, e := range entries {
		f := Listed{Path: filepath.Join(dir, e.Name())}
		switch name := e.Name(); {
		case !strings.HasPrefix(name, prefix):
			continue
		case !strings.HasSuffix(name, Suffix):
			if !strings.Contains(name, Suffix+damagedSuffix) {
				continue
			}
			f.Err = explainMarker(fmt.Errorf("the damaged buffer file %s was %w", f.Path, ErrSetAside), f.Path)
		case !e.Type().IsRegular():
			f.Err = fmt.Errorf("buffer file %s: %w", f.Path, ErrNotRegular)
		default:
			f.Info, f.Stats, f.Err = Glance(f.Path)
		}
		if !errors.Is(f.Err, fs.ErrNotExist) {
			files = append(files, f)
		}
	}
	return files, err
}

// Readable is like List for several directories. It omits files that have an Err, and directories that cannot be
// listed.
func Readable(dirs []string, prefix string) (files []Listed) {
	for _, dir := range dirs {
		listed, _ := List(dir, prefix)
		for _, f := range listed {
			if f.Err == nil {
				files = append(files, f)
			}
		}
	}
	return files
}

// Remaining reads the file again and returns how many of the records that it held when it was listed are still not acknowledged.
// It is 0 once the file is gone or cannot be read.
func (f Listed) Remaining() uint64 {
	_, now, err := Glance(f.Path)
	if err != nil {
		return 0
	}
	released := min(f.Stats.Admitted, now.Admitted-now.Held)
	return min(f.Stats.Held, f.Stats.Admitted-released)
}

package logdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A listing finds rotated files. It lists each directory once.
type listing struct {
	root filesystem.Root
	dirs map[string]map[string][]string // by directory and log, the names
}

func (d *Dir) listing() listing { return listing{d.root, map[string]map[string][]string{}} }

// rotated returns the rotated files of a log, those of one scheme oldest first. One that is being compressed comes twice.
func (l listing) rotated(name string) ([]layout.File, error) {
	dir := path.Dir(name)
	logs := l.dirs[dir]
	if logs == nil {
		names, err := l.root.List(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("list rotated files: %w", err)
		}
		logs = map[string][]string{}
		for _, name := range names {
			if r, ok := layout.ParseRotated(name); ok {
				logs[r.Base] = append(logs[r.Base], name)
			}
		}
		l.dirs[dir] = logs
	}
	lists := layout.Select(name, logs[path.Base(name)])
	return slices.Concat(lists[:]...), nil
}

// highest is the highest generation in the names of a log's rotated files. A time in a name is no generation.
func (l listing) highest(name string) (highest uint64, err error) {
	files, err := l.rotated(name)
	for _, f := range files {
		highest = max(highest, f.Generation)
	}
	return highest, err
}

// free returns the first of n numbers from gen on that no rotated file has: somebody else may have taken our next name.
func (l listing) free(name string, gen uint64, n int) (uint64, error) {
	files, err := l.rotated(name)
	for _, f := range files {
		if f.Scheme == layout.Own || f.Numbered() && f.Number < gen+uint64(n) {
			gen = max(gen, f.Number+1)
		}
	}
	return gen, err
}

// head is layout.HeadOf a file's first line; 0 if the file is gone.
func (d *Dir) head(name string) (uint32, error) {
	line, err := d.lineAt(name, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	return layout.HeadOf(line), err
}

// lineAt returns the whole line that begins at an offset, or nil. The error is one of the file system.
func (d *Dir) lineAt(name string, offset int64) ([]byte, error) {
	h, err := d.root.Open(name, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	line, err := layout.FirstLine(io.NewSectionReader(h, offset, math.MaxInt64-offset))
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, err
	}
	return line, nil
}

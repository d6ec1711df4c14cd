package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/logbraid/logbraid/internal/store/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// This file says when a file is rotated (due and overdue) and how: app.log becomes app.log.000007, and a new app.log begins. change.go
// does it for several files at once. keeper.go compresses app.log.000007, and deletes it when it is time.

// due reports whether the file must be rotated before so many more bytes are written. An empty file never is, and its age counts from now.
func (f *File) due(more int, now time.Time) bool {
	if f.st.To == 0 {
		f.st.Born = now.Unix()
		return false
	}
	return f.opts.Rotate > 0 && f.st.To+int64(more) > f.opts.Rotate || f.overdue(now)
}

// overdue reports whether the file must be rotated because of its age: a multiple of Every lies between its beginning and now. When
// the clock was set back, the file counts as begun now: otherwise it would not be rotated before the clock is there again.
func (f *File) overdue(now time.Time) bool {
	every := int64(f.opts.Every / time.Second)
	if every <= 0 || f.st.To == 0 {
		return false
	}
	f.st.Born = min(f.st.Born, now.Unix())
	return now.Unix()/every > f.st.Born/every
}

// rotate gives the file that is being written its number. highest is that of the last one.
func (f *File) rotate(highest uint64) error {
	f.close()
	number := max(f.st.Gen, highest+1) // somebody else may have made a file of our next name
	if err := f.dir.root.Rename(f.path, layout.RotatedName(f.path, number)); err != nil {
		return fmt.Errorf("rotate %s: %w", f.path, err)
	}
	f.st = journal.File{Path: f.path, Gen: number + 1}
	return nil
}

// numbers finds the highest number among a file's rotated ones. It lists each directory once.
type numbers struct {
	root filesystem.Root
	dirs map[string]map[string]uint64 // directory, file
}

func (d *Dir) numbers() numbers { return numbers{d.root, map[string]map[string]uint64{}} }

func (n numbers) highest(name string) (uint64, error) {
	dir := path.Dir(name)
	found := n.dirs[dir]
	if found == nil {
		names, err := n.root.List(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, fmt.Errorf("list rotated files: %w", err)
		}
		found = map[string]uint64{}
		for _, name := range names {
			if r, ok := layout.ParseRotated(name); ok && r.Numbered() && !r.Temporary {
				found[r.Base] = max(found[r.Base], r.Number)
			}
		}
		n.dirs[dir] = found
	}
	return found[path.Base(name)], nil
}

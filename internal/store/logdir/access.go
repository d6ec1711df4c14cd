package logdir

import (
	"errors"
	"io/fs"
	"os"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Whatever file takes over a log's records, by rotation, compression or keeping aside, gets its mode and owner.

// createLike opens a new, empty file with the mode and owner of another; its owner may always write it.
func createLike(root filesystem.Root, name string, model filesystem.Info) (filesystem.Handle, error) {
	if err := root.SetAccess(name, model.Mode|0o600, model.Owner); err != nil {
		return nil, err
	}
	return root.Open(name, os.O_RDWR|os.O_TRUNC)
}

// inherit makes the active file, if it is missing and has had a predecessor.
func (f *File) inherit() error {
	d := f.dir
	if _, err := d.root.Lstat(f.path); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if f.model.Mode == 0 && d.h.Base.NextGen(f.path) > 1 { // it was rotated before this start
		if files, _ := d.listing().rotated(f.path); len(files) > 0 {
			f.model, _ = d.root.Lstat(files[len(files)-1].Path)
		}
	}
	if f.model.Mode == 0 || !f.model.Mode.IsRegular() {
		return nil
	}
	return d.root.SetAccess(f.path, f.model.Mode|0o600, f.model.Owner)
}

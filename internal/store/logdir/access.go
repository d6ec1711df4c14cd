package logdir

import (
	"errors"
	"io/fs"
	"os"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A file that takes over a log's records, through rotation, compression or keeping aside, inherits the log's mode and owner.

// createLike creates an empty file with the mode and owner of model. The owner always gets read and write permission.
func createLike(root filesystem.Root, name string, model filesystem.Info) (filesystem.Handle, error) {
	if err := root.SetAccess(name, model.Mode|0o600, model.Owner); err != nil {
		return nil, err
	}
	return root.Open(name, os.O_RDWR|os.O_TRUNC)
}

// inherit creates a missing active file with the mode and owner of its predecessor, if it had one.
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

package logdir

import (
	"errors"
	"io/fs"
)

var (
	// ErrLost comes while the log directory is gone, or another is in its place.
	ErrLost = errors.New("log directory lost")
	// ErrClosed comes after Close.
	ErrClosed = errors.New("log directory is closed")
	// ErrReservedName comes from File for names that rotation gives out, such as app.log.000001.
	ErrReservedName = errors.New("name is reserved for rotated files")
	// ErrOutside comes from File for a path that is not below the directory.
	ErrOutside = errors.New("not below the log directory")
)

func ignoreGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

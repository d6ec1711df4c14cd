package filesystem

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
)

// On Windows a file that package os has opened cannot be renamed or removed until it is closed, so a reader would stop
// the writer. Files that another process may rename or remove are opened with OpenFile or these functions, which differ
// from those of package os only there.

// Open opens a file for reading.
func Open(path string) (*os.File, error) { return openFile(path, os.O_RDONLY, 0) }

// ReadFile reads a whole file.
func ReadFile(path string) ([]byte, error) {
	f, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var text bytes.Buffer
	if info, err := f.Stat(); err == nil {
		text.Grow(int(min(info.Size(), 1<<30)) + bytes.MinRead)
	}
	_, err = text.ReadFrom(f)
	return text.Bytes(), err
}

// Rename replaces newpath. On Windows it waits a moment for those who have either file open.
func Rename(oldpath, newpath string) error {
	return retryWhileOpen(func() error { return os.Rename(oldpath, newpath) })
}

// Remove removes a file. Its name is gone when Remove returns, also while others have it open.
func Remove(path string) error { return unlink(path, os.Rename, os.Remove) }

// Pinned reports whether some program has a file open in a way that keeps it from being renamed or replaced. Only
// Windows has that.
func Pinned(path string) bool { return pinned(path) }

// IsAt reports whether path still names an open file.
func IsAt(f *os.File, path string) (bool, error) {
	opened, err := f.Stat()
	if err != nil {
		return false, err
	}
	entry, err := lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return os.SameFile(opened, entry), nil
}

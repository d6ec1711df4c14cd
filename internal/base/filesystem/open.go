package filesystem

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
)

// On Windows a file opened by package os cannot be renamed or removed until it is closed, so a reader would block the
// writer. Use OpenFile or the functions below for files that another process may rename or remove. They differ from those of
// package os only on Windows.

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

// Rename renames oldpath to newpath, replacing any existing file. On Windows it retries briefly while either file is open
// elsewhere.
func Rename(oldpath, newpath string) error {
	return retryWhileOpen(func() error { return os.Rename(oldpath, newpath) })
}

// Remove removes a file. The name is gone when Remove returns, even if the file is still open elsewhere.
func Remove(path string) error { return unlink(path, os.Rename, os.Remove) }

// RenameBlocked reports whether a file cannot be renamed or replaced: on Windows because some program has it open, on Linux
// because it is a mount point.
func RenameBlocked(path string) bool { return renameBlocked(path) }

// IsAtPath reports whether path still refers to the open file f.
func IsAtPath(f *os.File, path string) (bool, error) {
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

// SameFile reports whether two paths lead to one existing file or directory.
func SameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// CloseAll closes files whose errors do not matter, such as pipes. A file may be nil.
func CloseAll(files ...*os.File) {
	for _, f := range files {
		_ = f.Close()
	}
}

// IgnoreMissing returns err, or nil if it means that a file does not exist.
func IgnoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

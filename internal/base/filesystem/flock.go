package filesystem

import "os"

// A FileLock is an advisory lock of the operating system. It belongs to the open file: an executed child does not inherit it,
// and the system releases it when the process is killed.
//
// Its value is the byte that it covers on Windows, where other processes cannot read a locked byte. All releases must agree on
// that byte. Other systems lock the whole file.
type FileLock uint64

const (
	// PlainLock is for a file or directory that is opened to be locked.
	PlainLock FileLock = 0
	// BufferLock is for a buffer file, which others read while it is locked. Its byte is far beyond the end of the file.
	BufferLock FileLock = 1 << 62
)

// Try takes the lock, and reports false if another open file has it.
func (l FileLock) Try(f *os.File, exclusive bool) (bool, error) {
	return l.acquire(f, exclusive, false)
}

// Wait waits for the exclusive lock.
func (l FileLock) Wait(f *os.File) error {
	_, err := l.acquire(f, true, true)
	return err
}

// HeldExclusively reports whether another open file has the exclusive lock.
func (l FileLock) HeldExclusively(f *os.File) bool {
	free, err := l.Try(f, false)
	if free {
		_ = l.Unlock(f) // closing the file does it too
	}
	return !free && err == nil
}

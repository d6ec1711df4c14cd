package filesystem

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

func (l FileLock) acquire(f *os.File, exclusive, wait bool) (bool, error) {
	var flags uint32
	if exclusive {
		flags |= windows.LOCKFILE_EXCLUSIVE_LOCK
	}
	if !wait {
		flags |= windows.LOCKFILE_FAIL_IMMEDIATELY
	}
	err := windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, 1, 0, l.position())
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return false, nil
	}
	return err == nil, os.NewSyscallError("LockFileEx", err)
}

// Unlock releases the lock.
func (l FileLock) Unlock(f *os.File) error {
	return windows.UnlockFileEx(windows.Handle(f.Fd()), 0, 1, 0, l.position())
}

func (l FileLock) position() *windows.Overlapped {
	return &windows.Overlapped{Offset: uint32(l), OffsetHigh: uint32(l >> 32)}
}

func isLockUnsupported(err error) bool { return errors.Is(err, errors.ErrUnsupported) }

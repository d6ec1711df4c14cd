//go:build unix

package filesystem

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

func (FileLock) acquire(f *os.File, exclusive, wait bool) (bool, error) {
	how := unix.LOCK_SH
	if exclusive {
		how = unix.LOCK_EX
	}
	if !wait {
		how |= unix.LOCK_NB
	}
	for {
		switch err := unix.Flock(int(f.Fd()), how); err {
		case unix.EINTR:
		case unix.EWOULDBLOCK:
			return false, nil
		default:
			return err == nil, os.NewSyscallError("flock", err)
		}
	}
}

// Unlock releases the lock. Call it before Close: a child that another goroutine is starting shares the open file until its
// exec, and would keep the lock that long.
func (FileLock) Unlock(f *os.File) error { return unix.Flock(int(f.Fd()), unix.LOCK_UN) }

func isLockUnsupported(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, unix.ENOLCK)
}

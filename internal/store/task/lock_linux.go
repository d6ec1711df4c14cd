package task

import (
	"errors"
	"os"
	"syscall"
)

// lockFile takes a lock that lasts until the file is both closed and unmapped.
func lockFile(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

// isLocked reports whether another open file has that lock. If not, f has a shared lock until it is closed.
func isLocked(f *os.File) bool {
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}

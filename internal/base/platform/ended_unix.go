//go:build unix

package platform

import (
	"errors"
	"syscall"
)

// Ended reports whether a process has ended, even if its parent has not reaped it. In doubt it reports false.
func Ended(pid int) bool {
	return pid > 0 && (isZombie(pid) || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH))
}

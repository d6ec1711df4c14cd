//go:build unix

package platform

import (
	"errors"
	"syscall"
)

// ProcessExited reports whether a process has exited, even if its parent has not reaped it. It reports false if unsure.
func ProcessExited(pid int) bool {
	return pid > 0 && (isZombie(pid) || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH))
}

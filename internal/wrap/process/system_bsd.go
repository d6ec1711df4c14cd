//go:build unix && !linux

package process

import (
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

const ioctlGetTermios = unix.TIOCGETA

// maxSignal is the highest signal number. On macOS, signal.Ignored panics beyond it.
const maxSignal = 31

// stoppedOnTerminalIO always reports false: Go lacks waitid on these systems.
func stoppedOnTerminalIO(int) bool { return false }

// findZombie returns 0. It is needed only by a container's PID 1, which runs on Linux.
func findZombie() int { return 0 }

// makeSignalFatal resets the signal's handling, and reports whether the Go runtime then lets it kill this process silently.
func makeSignalFatal(sig syscall.Signal) bool {
	signal.Reset(sig)
	switch sig {
	case syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGKILL:
		return true
	}
	return false
}

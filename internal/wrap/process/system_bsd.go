//go:build unix && !linux

package process

import (
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

const getTermios = unix.TIOCGETA

// lastSignal is the highest signal number. On macOS, signal.Ignored panics beyond it.
const lastSignal = 31

// stoppedAtTerminal needs waitid, which Go lacks here.
func stoppedAtTerminal(int) bool { return false }

// zombie is for a container's first process, which is Linux.
func zombie() int { return 0 }

// makeFatal reports whether the Go runtime lets the signal end this process in silence.
func makeFatal(sig syscall.Signal) bool {
	signal.Reset(sig)
	return sig == syscall.SIGINT || sig == syscall.SIGTERM || sig == syscall.SIGHUP || sig == syscall.SIGKILL
}

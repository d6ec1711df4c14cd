//go:build unix

package ending

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// signalOf returns the signal that killed a process, if any.
func signalOf(st *os.ProcessState) signal {
	ws, ok := st.Sys().(syscall.WaitStatus)
	if !ok || !ws.Signaled() {
		return signal{}
	}
	return signalNumbered(int(ws.Signal()))
}

func signalNumbered(n int) signal {
	s := syscall.Signal(n)
	name := unix.SignalName(s)
	if name == "" {
		name = s.String()
	}
	return signal{name: name, polite: s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP}
}

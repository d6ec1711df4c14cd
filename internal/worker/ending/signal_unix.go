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
	return signalByNumber(int(ws.Signal()))
}

func signalByNumber(n int) signal {
	s := syscall.Signal(n)
	name := unix.SignalName(s)
	if name == "" {
		name = s.String()
	}
	return signal{name: name, requestsExit: s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP}
}

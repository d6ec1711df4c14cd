package skipinit

import (
	"syscall"
	"unsafe"
)

// Env returns no variables: on Windows the command line selects the relay.
func Env(uintptr) []string { return nil }

// startedAsRelay reports whether the command line begins with the relay's name.
func startedAsRelay() bool {
	next := syscall.GetCommandLine()
	for _, c := range "logbraid-relay " {
		if rune(*next) != c {
			return false
		}
		next = (*uint16)(unsafe.Add(unsafe.Pointer(next), unsafe.Sizeof(*next)))
	}
	return true
}

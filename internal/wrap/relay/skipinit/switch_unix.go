//go:build unix

package skipinit

import "syscall"

// The arguments are not available before package os is initialized, so a variable selects the relay. Its value identifies
// the pipe that the relay inherits as its first file. In a process without that pipe the variable has no effect.
const (
	pipeVariable = "_LOGBRAID_RELAY_PIPE"
	requestFD    = 3
)

// Env returns the variables that select the relay in a process that inherits pipe as descriptor 3.
func Env(pipe uintptr) []string { return []string{pipeVariable + "=" + pipeID(int(pipe))} }

func startedAsRelay() bool {
	id, _ := syscall.Getenv(pipeVariable)
	return id != "" && id == pipeID(requestFD)
}

// pipeID returns the device and inode of a pipe in hexadecimal, or "" if fd is not a pipe.
func pipeID(fd int) string {
	var st syscall.Stat_t
	if syscall.Fstat(fd, &st) != nil || st.Mode&syscall.S_IFMT != syscall.S_IFIFO {
		return ""
	}
	var id []byte
	for _, n := range [...]uint64{uint64(st.Dev), uint64(st.Ino)} {
		for shift := 60; shift >= 0; shift -= 4 {
			id = append(id, "0123456789abcdef"[n>>shift&0xf])
		}
	}
	return string(id)
}

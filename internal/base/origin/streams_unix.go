//go:build unix

package origin

import (
	"fmt"
	"os"
	"syscall"
)

// isStderr reports whether id has the device and inode of standard error.
func isStderr(id string) bool {
	var st syscall.Stat_t
	return syscall.Fstat(2, &st) == nil && id == fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

// outputHasReader reports whether standard output or error leads to another process, rather than to a file or the null device.
func outputHasReader() bool { return hasReader(1) || hasReader(2) }

func hasReader(fd int) bool {
	var st, null syscall.Stat_t
	if syscall.Fstat(fd, &st) != nil || st.Mode&syscall.S_IFMT == syscall.S_IFREG {
		return false
	}
	return syscall.Stat(os.DevNull, &null) != nil || st.Rdev != null.Rdev
}

//go:build unix

package origin

import (
	"fmt"
	"syscall"
)

// isStderr reports whether id has the device and inode of standard error.
func isStderr(id string) bool {
	var st syscall.Stat_t
	return syscall.Fstat(2, &st) == nil && id == fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

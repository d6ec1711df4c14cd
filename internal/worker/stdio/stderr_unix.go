//go:build unix

package stdio

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// StderrID returns the name by which a supervisor's variables refer to standard error, or "".
func StderrID() string {
	var st unix.Stat_t
	if unix.Fstat(2, &st) != nil {
		return ""
	}
	return fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

//go:build unix

package publisher

import (
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

var originalStderr = os.Stderr

// stderrIsLogged reports whether standard error is still the file that a supervisor reads into the log.
// The supervisor names it by device and inode.
func stderrIsLogged(environ []string) bool {
	if wrapperIsOnOtherMachine(environ) {
		return false
	}
	if environ == nil {
		environ = os.Environ()
	}
	id := stderrID()
	return id != "" && slices.Contains(environ, "_LOGBRAID_STDERR="+id)
}

// stderrID returns the name by which a supervisor's variables refer to standard error, or "".
func stderrID() string {
	var st unix.Stat_t
	if unix.Fstat(2, &st) != nil {
		return ""
	}
	return fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

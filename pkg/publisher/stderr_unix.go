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
	var st unix.Stat_t
	return unix.Fstat(2, &st) == nil && slices.Contains(environ, fmt.Sprintf("_LOGBRAID_STDERR=%d:%d", st.Dev, st.Ino))
}

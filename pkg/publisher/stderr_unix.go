//go:build unix

package publisher

import (
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// stderr is standard error under a descriptor of its own. A Go program that
// writes to descriptor 1 or 2 after the reader has gone is ended by SIGPIPE (see
// os/signal); on any other the write fails and that is all. The reader of a
// worker is often its master: when that dies, the first thing that happens here is
// a message about a lost connection, and it must not be the worker's last.
func stderr() io.Writer {
	if os.Stderr != originalStderr { // the program has replaced it
		return os.Stderr
	}
	return duplicateStderr()
}

var originalStderr = os.Stderr

var duplicateStderr = sync.OnceValue(func() io.Writer {
	fd, err := unix.FcntlInt(2, unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return os.Stderr
	}
	return os.NewFile(uintptr(fd), "/dev/stderr")
})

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

//go:build unix

package output

import (
	"errors"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// HungUp returns true when the reader of a pipe has gone, also while nothing is written to it; false at
// once where f is no pipe. Only on Linux does a socket count as one: macOS reports a hang-up also for
// a peer that has shut down its writing half and still reads.
func HungUp(f *os.File) bool { return hungUp(f, nil) }

// hungUp is HungUp that returns false when the pipe stop, unless nil, has lost its writer.
func hungUp(f, stop *os.File) bool {
	pipe := os.ModeNamedPipe
	if runtime.GOOS == "linux" {
		pipe |= os.ModeSocket
	}
	st, err := f.Stat()
	if err != nil || st.Mode()&pipe == 0 {
		return false
	}
	// Linux reports errors and hang-ups unasked; macOS does not watch a descriptor without events.
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLHUP}}
	if stop != nil {
		fds = append(fds, unix.PollFd{Fd: int32(stop.Fd()), Events: unix.POLLIN})
	}
	for {
		_, err := unix.Poll(fds, -1)
		if !errors.Is(err, syscall.EINTR) && !errors.Is(err, syscall.EAGAIN) {
			return fds[0].Revents != 0
		}
	}
}

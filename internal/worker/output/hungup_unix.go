//go:build unix

package output

import (
	"errors"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// WaitHangUp blocks until the reader of a pipe has closed it, even if nothing is written, and then returns true. It returns
// false immediately if f is not a pipe. A socket counts as a pipe only on Linux: macOS also reports a hang-up for a peer
// that has shut down its writing half and is still reading.
// On macOS, a closed socket or named pipe is noticed only at the next write.
func WaitHangUp(f *os.File) bool { return pollHangUp(f, nil, -1) }

// IsHungUp is like WaitHangUp, but does not block.
func IsHungUp(f *os.File) bool { return pollHangUp(f, nil, 0) }

// pollHangUp is like WaitHangUp, with poll's timeout. It returns false when the pipe stop, which may be nil, loses its writer.
func pollHangUp(f, stop *os.File, timeout int) bool {
	pipe := os.ModeNamedPipe
	if runtime.GOOS == "linux" {
		pipe |= os.ModeSocket
	}
	st, err := f.Stat()
	if err != nil || st.Mode()&pipe == 0 {
		return false
	}
	// Linux always reports errors and hang-ups, but macOS does not watch a descriptor without requested events.
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLHUP}}
	if stop != nil {
		fds = append(fds, unix.PollFd{Fd: int32(stop.Fd()), Events: unix.POLLIN})
	}
	for {
		_, err := unix.Poll(fds, timeout)
		if !errors.Is(err, syscall.EINTR) && !errors.Is(err, syscall.EAGAIN) {
			return fds[0].Revents != 0
		}
	}
}

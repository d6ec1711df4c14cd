//go:build unix && !linux

package output

import (
	"errors"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// fionread is FIONREAD from <sys/filio.h>, which package unix lacks on these systems.
const fionread = 0x4004667f

// An input is the reading end of a pipe or terminal, non-blocking and in Go's poller.
type input struct {
	file       *os.File
	raw        syscall.RawConn
	isTerminal bool
}

// newInput takes ownership of e.File.
func newInput(e ReadEnd) (*input, error) {
	defer e.File.Close()
	fd, err := unix.FcntlInt(e.File.Fd(), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return nil, err
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	in := &input{file: os.NewFile(uintptr(fd), e.File.Name()), isTerminal: e.TerminalID != ""}
	in.raw, _ = in.file.SyscallConn() // fails for a nil file only
	return in, nil
}

// waitReadable returns when there is something to read, the input has ended or it is closed. It may return spuriously.
func (in *input) waitReadable() { _ = in.raw.Read(readable) }

func readable(fd uintptr) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
		if err != unix.EINTR {
			return n != 0 // after an error, let the next read report it
		}
	}
}

// read never blocks: it returns 0 and no error if there is nothing yet.
func (in *input) read(buf []byte) (n int, err error) {
	if closed := in.raw.Control(func(fd uintptr) { n, err = unix.Read(int(fd), buf) }); closed != nil {
		return 0, closed
	}
	switch {
	case err == unix.EAGAIN || err == unix.EINTR:
		return 0, nil
	case err != nil:
		return 0, err
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

func (in *input) unreadBytes() (n int) {
	_ = in.raw.Control(func(fd uintptr) {
		switch {
		case !in.isTerminal:
			n, _ = unix.IoctlGetInt(int(fd), fionread)
		case readable(fd): // on this end of a terminal FIONREAD counts the command's input, not its output
			n = maxKernelBuffer
		}
	})
	return n
}

func (in *input) close() { _ = in.file.Close() }

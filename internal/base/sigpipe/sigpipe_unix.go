//go:build unix

package sigpipe

import (
	"io"
	"os"
	"syscall"
)

func suppress(f *os.File) io.Writer { return rawWriter{f} }

// A rawWriter makes the system call itself, since the runtime ignores the signal unless File.Write raises it again. A duplicate of
// the descriptor would do that too, but it would keep a pipe open that the program has closed or redirected.
type rawWriter struct{ file *os.File }

func (w rawWriter) Write(p []byte) (written int, err error) {
	conn, err := w.file.SyscallConn()
	if err != nil {
		return 0, err
	}
	waitErr := conn.Write(func(fd uintptr) (done bool) {
		for written < len(p) {
			var n int
			n, err = syscall.Write(int(fd), p[written:])
			written += max(n, 0)
			if err != nil && err != syscall.EINTR {
				return err != syscall.EAGAIN
			}
		}
		return true
	})
	if err == nil { // otherwise keep EAGAIN, for a file that the runtime cannot wait for
		return written, waitErr
	}
	return written, &os.PathError{Op: "write", Path: w.file.Name(), Err: err}
}

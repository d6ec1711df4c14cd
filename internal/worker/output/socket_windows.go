package output

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/windows"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Python on Windows has no Unix sockets, and loopback TCP discards unread data when a process is killed. So the module opens
// a named pipe, and uses that connection for its records: it carries the frames of frames.go. There is no start-up hook.
//
// A file at the socket's path holds "NAME SECRET". We write SECRET to each connection once it is registered as a stream, and
// the module waits for that. The secret also authenticates the listener: after this process exits, any account can create a
// pipe with that name. The other side is python/logbraid/_runtime/_windows.py.

const acceptRetryDelay = 10 * time.Millisecond

// A pipeListener accepts connections until Close. Each connection uses one instance of the pipe.
type pipeListener struct {
	name   *uint16
	secret string
	closed atomic.Bool
}

func (r *Reader) listen(path string) (io.Closer, error) {
	name := `\\.\pipe\logbraid-` + rand.Text()
	l := &pipeListener{name: windows.StringToUTF16Ptr(name), secret: rand.Text()}
	first, err := l.create(windows.FILE_FLAG_FIRST_PIPE_INSTANCE)
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	f, err := filesystem.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		_, err = fmt.Fprint(f, name, " ", l.secret)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return nil, errors.Join(err, windows.CloseHandle(first))
	}
	go l.accept(first, r)
	return l, nil
}

// create creates a pipe instance that no other account and no other machine can open.
func (l *pipeListener) create(flags uint32) (windows.Handle, error) {
	private, err := filesystem.PrivateAttributes()
	if err != nil {
		return windows.InvalidHandle, err
	}
	return windows.CreateNamedPipe(l.name, windows.PIPE_ACCESS_DUPLEX|flags, windows.PIPE_REJECT_REMOTE_CLIENTS,
		windows.PIPE_UNLIMITED_INSTANCES, uint32(len(l.secret)), maxKernelBuffer, 0, private)
}

func (l *pipeListener) accept(pipe windows.Handle, r *Reader) {
	for {
		_ = windows.ConnectNamedPipe(pipe, nil) // it fails if the client connected first or has disconnected; a read detects which
		// The name exists only as long as an instance does, so create the next instance first.
		next, err := l.create(0)
		for err != nil && !l.closed.Load() {
			time.Sleep(acceptRetryDelay)
			next, err = l.create(0)
		}
		if l.closed.Load() {
			_ = windows.CloseHandle(pipe)
			if err == nil {
				_ = windows.CloseHandle(next)
			}
			return
		}
		l.registerConn(pipe, r)
		pipe = next
	}
}

func (l *pipeListener) registerConn(pipe windows.Handle, r *Reader) {
	var pid uint32
	if windows.GetNamedPipeClientProcessId(pipe, &pid) != nil {
		_ = windows.CloseHandle(pipe)
		return
	}
	s := &stream{ReadEnd: ReadEnd{File: os.NewFile(uintptr(pipe), "records")}, pid: int(pid), recordsOnly: true}
	if r.add(s) == nil {
		r.pythonModuleUsed.Store(true)
		s.input.write([]byte(l.secret))
	}
}

// Close wakes accept by connecting to the pipe. If that fails, accept is not waiting, and sees the flag before it waits
// again.
func (l *pipeListener) Close() error {
	l.closed.Store(true)
	pipe, err := windows.CreateFile(l.name, windows.GENERIC_WRITE, 0, nil, windows.OPEN_EXISTING, 0, 0)
	if err != nil {
		return nil
	}
	return windows.CloseHandle(pipe)
}

package output

import (
	"io"
	"os"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/windows"
)

var peekNamedPipe = windows.NewLazySystemDLL("kernel32.dll").NewProc("PeekNamedPipe")

// An input is the reading end of a pipe. Windows serializes the calls on such a handle, so PeekNamedPipe would wait for a
// blocked read. Therefore every other call first interrupts await.
type input struct {
	file   *os.File
	handle windows.Handle

	mu     sync.Mutex // held during each call on handle
	closed bool
}

// newInput takes ownership of e.File.
func newInput(e ReadEnd) (*input, error) {
	return &input{file: e.File, handle: windows.Handle(e.File.Fd())}, nil
}

// waitReadable returns when there is something to read, the input has ended or it is closed. It may return spuriously.
func (in *input) waitReadable() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.closed {
		var n uint32
		_ = windows.ReadFile(in.handle, nil, &n, nil) // a zero-byte read waits for data and leaves it in the pipe
	}
}

// interruptAndLock cancels await and acquires mu. It cancels repeatedly, since the read may not have begun yet.
func (in *input) interruptAndLock() {
	for !in.mu.TryLock() {
		_ = windows.CancelIoEx(in.handle, nil)
		runtime.Gosched()
	}
}

// peekSize returns the number of bytes in the pipe. Only the reading goroutine may call peek, read and close.
func (in *input) peekSize() (int, error) {
	in.interruptAndLock()
	defer in.mu.Unlock()
	if in.closed {
		return 0, os.ErrClosed
	}
	var n uint32
	ok, _, err := peekNamedPipe.Call(uintptr(in.handle), 0, 0, 0, uintptr(unsafe.Pointer(&n)), 0)
	switch {
	case ok != 0:
		return int(n), nil
	case err == windows.ERROR_BROKEN_PIPE:
		return 0, io.EOF
	}
	return 0, os.NewSyscallError("PeekNamedPipe", err)
}

// read never blocks: it returns 0 and no error if there is nothing yet. It is not called during await.
func (in *input) read(buf []byte) (int, error) {
	n, err := in.peekSize()
	if n == 0 {
		return 0, err
	}
	return in.file.Read(buf)
}

// write sends b to the other end of a named pipe. The pipe must have room for b. If the other end is gone, read reports
// that.
func (in *input) write(b []byte) {
	in.interruptAndLock()
	defer in.mu.Unlock()
	if !in.closed {
		var n uint32
		_ = windows.WriteFile(in.handle, b, &n, nil)
	}
}

func (in *input) unreadBytes() int {
	n, _ := in.peekSize()
	return n
}

func (in *input) close() {
	in.interruptAndLock()
	defer in.mu.Unlock()
	in.closed = true
	_ = in.file.Close()
}

package platform

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// Package syscall's EPIPE and ECONNREFUSED are invented here: the system never returns them.
var (
	brokenPipe = []error{syscall.EPIPE, windows.ERROR_NO_DATA, windows.ERROR_BROKEN_PIPE, windows.ERROR_PIPE_NOT_CONNECTED}
	refused    = []error{syscall.ECONNREFUSED, windows.WSAECONNREFUSED}
)

// enableEscapes is needed by the classic console host, which otherwise prints them.
func enableEscapes(fd uintptr) bool {
	var mode uint32
	console := windows.Handle(fd)
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_PROCESSED_OUTPUT|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// PipeIdentity stands for "device:inode", which a pipe does not have here: it names the process that made the pipe. It is
// the same in each process that inherits the pipe, and empty for other files.
func PipeIdentity(f *os.File) string {
	var creator uint32
	if windows.GetNamedPipeServerProcessId(windows.Handle(f.Fd()), &creator) != nil {
		return ""
	}
	return fmt.Sprint("pipe:", creator)
}

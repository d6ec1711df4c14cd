package platform

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// On Windows, syscall.EPIPE and syscall.ECONNREFUSED are values that Go invents. The system never returns them.
var (
	brokenPipeErrors  = []error{syscall.EPIPE, windows.ERROR_NO_DATA, windows.ERROR_BROKEN_PIPE, windows.ERROR_PIPE_NOT_CONNECTED}
	connRefusedErrors = []error{syscall.ECONNREFUSED, windows.WSAECONNREFUSED}
)

// enableEscapes turns on escape sequence processing. Without it the classic console host prints the sequences literally.
func enableEscapes(fd uintptr) bool {
	var mode uint32
	console := windows.Handle(fd)
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_PROCESSED_OUTPUT|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// PipeIdentity returns a substitute for "device:inode", which a pipe lacks on Windows. It identifies the process that
// created the pipe, so it is the same in every process that inherits the pipe. It is empty for other files.
func PipeIdentity(f *os.File) string {
	var creator uint32
	if windows.GetNamedPipeServerProcessId(windows.Handle(f.Fd()), &creator) != nil {
		return ""
	}
	return fmt.Sprint("pipe:", creator)
}

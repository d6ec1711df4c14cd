package platform

import (
	"errors"

	"golang.org/x/sys/windows"
)

// ProcessExited reports whether a process has exited, even if another process still has a handle to it. It reports false if unsure.
func ProcessExited(pid int) bool {
	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return pid > 0 && errors.Is(err, windows.ERROR_INVALID_PARAMETER)
	}
	defer windows.CloseHandle(process)
	event, err := windows.WaitForSingleObject(process, 0)
	return err == nil && event == windows.WAIT_OBJECT_0
}

// ProcessRuns reports whether a process has not begun to exit. This system does not tell, so it reports false.
func ProcessRuns(int) bool { return false }

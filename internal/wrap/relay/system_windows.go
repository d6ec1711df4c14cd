package relay

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"
	"golang.org/x/term"
)

// handlesVariable lists the handles that a relay has inherited. Unlike Unix descriptors, they have no fixed numbers.
const handlesVariable = "_LOGBRAID_RELAY_HANDLES"

// selfCommand returns the command for a relay. The worker's name is only for process lists.
func selfCommand(worker string) (*exec.Cmd, error) {
	path, err := os.Executable()
	return &exec.Cmd{Path: path, Args: []string{processName, worker}}, err
}

// startWithFiles starts a relay that inherits files. Ctrl-C does not reach it, and it is detached from the console unless it
// writes to it.
func startWithFiles(cmd *exec.Cmd, files []*os.File) error {
	attr := &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.DETACHED_PROCESS}
	var numbers []string
	for _, f := range files {
		var inheritable windows.Handle
		self := windows.CurrentProcess()
		err := windows.DuplicateHandle(self, windows.Handle(f.Fd()), self, &inheritable, 0, true, windows.DUPLICATE_SAME_ACCESS)
		if err != nil {
			return fmt.Errorf("pass on %s: %w", f.Name(), err)
		}
		defer windows.CloseHandle(inheritable)
		attr.AdditionalInheritedHandles = append(attr.AdditionalInheritedHandles, syscall.Handle(inheritable))
		numbers = append(numbers, fmt.Sprint(uintptr(inheritable)))
		if term.IsTerminal(int(f.Fd())) {
			attr.CreationFlags &^= windows.DETACHED_PROCESS
		}
	}
	cmd.SysProcAttr, cmd.Env = attr, append(cmd.Env, handlesVariable+"="+strings.Join(numbers, " "))
	return cmd.Start()
}

// inheritedFile returns, in the relay, one of the files passed to startWithFiles, or nil if there is no such file.
func inheritedFile(index int, name string) *os.File {
	numbers := strings.Fields(os.Getenv(handlesVariable))
	if index >= len(numbers) {
		return nil
	}
	handle, err := strconv.ParseUint(numbers[index], 10, 64)
	if err != nil {
		return nil
	}
	return os.NewFile(uintptr(handle), name)
}

// ignoreStopSignals catches stop signals, so that the relay exits only when the command's output ends. When its console is
// closed, it has a few seconds left. With signal.Ignore the system would terminate it immediately.
func ignoreStopSignals() { signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM) }

func lockAgainstCleanup(string) *os.File { return nil }

// checkProtected trusts the user's profile, which contains both the cache and the temporary directory.
func checkProtected(string) error { return nil }

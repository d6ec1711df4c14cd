package pymodule

import (
	"os"
	"os/exec"
	"slices"
	"syscall"

	"golang.org/x/sys/windows"
	"golang.org/x/term"
)

// startDetached starts this command again without --detach, and does not wait for it. Once its parent has exited, the new
// process is outside any tree that "taskkill /T" or psutil kills. It inherits the handles in console with the same values.
func startDetached(console []uint) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	attr := &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.DETACHED_PROCESS}
	for _, handle := range console {
		attr.AdditionalInheritedHandles = append(attr.AdditionalInheritedHandles, syscall.Handle(handle))
		if term.IsTerminal(int(handle)) {
			attr.CreationFlags &^= windows.DETACHED_PROCESS
		}
	}
	cmd := exec.Command(self, slices.DeleteFunc(slices.Clone(os.Args[1:]), func(arg string) bool { return arg == "--detach" })...)
	cmd.Stdin, cmd.Stderr, cmd.SysProcAttr = os.Stdin, os.Stderr, attr
	return cmd.Start()
}

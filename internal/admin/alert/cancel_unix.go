//go:build unix

package alert

import (
	"os/exec"
	"syscall"
)

// cancelAsGroup makes a timeout kill the shell's children too.
func cancelAsGroup(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
}

//go:build unix

package alert

import (
	"os/exec"
	"syscall"
)

// killGroupOnCancel makes a timeout kill the shell's children too.
func killGroupOnCancel(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
}

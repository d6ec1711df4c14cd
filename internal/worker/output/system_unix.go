//go:build unix

package output

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/creack/pty"
)

// terminal makes a terminal and gives the child its other end. The size is that of a wide window, so that
// programs do not break their lines.
func terminal(cmd *exec.Cmd) (ours, theirs *os.File, err error) {
	if ours, theirs, err = pty.Open(); err != nil {
		return nil, nil, err
	}
	_ = pty.Setsize(ours, &pty.Winsize{Rows: 50, Cols: 250})
	cmd.Stdout, cmd.Stderr = theirs, theirs
	if cmd.Stdin == nil {
		cmd.Stdin = theirs
	}
	// A session has a process group of the child's own, too.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: 1}
	return ours, theirs, nil
}

func identity(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	st := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

func gone(pid int) bool { return pid > 0 && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }

//go:build unix

package output

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/creack/pty"
	"golang.org/x/term"
)

// wideWindow keeps programs from breaking their lines.
var wideWindow = pty.Winsize{Rows: 50, Cols: 250}

// terminal makes a terminal and gives the child its other end.
func terminal(cmd *exec.Cmd) (ours, theirs *os.File, err error) {
	if ours, theirs, err = pty.Open(); err != nil {
		return nil, nil, err
	}
	_ = pty.Setsize(ours, &wideWindow)
	cmd.Stdout, cmd.Stderr = theirs, theirs
	if cmd.Stdin == nil {
		cmd.Stdin = theirs
	}
	// A session has a process group of the child's own, too.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: 1}
	return ours, theirs, nil
}

// outputTerminal is os.Pipe for Options.OutputTTY. It has the size of our own terminal, if there is one.
func outputTerminal() (ours, theirs *os.File, err error) {
	if ours, theirs, err = pty.Open(); err != nil {
		return nil, nil, err
	}
	if pty.InheritSize(os.Stdout, ours) != nil && pty.InheritSize(os.Stderr, ours) != nil {
		_ = pty.Setsize(ours, &wideWindow)
	}
	if _, err := term.MakeRaw(int(theirs.Fd())); err != nil {
		return nil, nil, errors.Join(err, ours.Close(), theirs.Close())
	}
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

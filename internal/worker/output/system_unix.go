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

// wideTerminalSize keeps programs from wrapping their lines.
var wideTerminalSize = pty.Winsize{Rows: 50, Cols: 250}

// openTerminal opens a pseudo-terminal and connects cmd to its other end.
func openTerminal(cmd *exec.Cmd) (ours, theirs *os.File, err error) {
	ours, theirs, err = pty.Open()
	if err != nil {
		return nil, nil, err
	}
	_ = pty.Setsize(ours, &wideTerminalSize)
	cmd.Stdout, cmd.Stderr = theirs, theirs
	if cmd.Stdin == nil {
		cmd.Stdin = theirs
	}
	// A new session also gives the child its own process group.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: 1}
	return ours, theirs, nil
}

// openOutputTerminal replaces os.Pipe for Options.OutputTTY. With mirror, the terminal has the size of our own, if we have one.
func openOutputTerminal(mirror bool) (ours, theirs *os.File, err error) {
	ours, theirs, err = pty.Open()
	if err != nil {
		return nil, nil, err
	}
	if !mirror || pty.InheritSize(os.Stdout, ours) != nil && pty.InheritSize(os.Stderr, ours) != nil {
		_ = pty.Setsize(ours, &wideTerminalSize)
	}
	if _, err := term.MakeRaw(int(theirs.Fd())); err != nil {
		return nil, nil, errors.Join(err, ours.Close(), theirs.Close())
	}
	return ours, theirs, nil
}

func fileID(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	st := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

// processGone reports whether a process has been reaped. The reader polls it for every writer between reads, which is too often
// for platform.ProcessExited: that also reads /proc.
func processGone(pid int) bool { return pid > 0 && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }

//go:build unix

package process

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

// StopSignals are passed on to the workers and end the session. Containers of nginx are stopped with QUIT.
var StopSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT}

// NotifyAll relays every signal that is meant for a program: all but those of its own children and pipes,
// those that stop it on a terminal and let it go on, and the one that Go's runtime sends itself.
func NotifyAll(c chan<- os.Signal) {
	signal.Notify(c)
	signal.Reset(syscall.SIGCHLD, syscall.SIGPIPE, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGCONT, syscall.SIGURG)
}

// Stops reports whether sig is one of StopSignals.
func Stops(sig os.Signal) bool { return slices.Contains(StopSignals, sig) }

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

// isHangup: Linux says so when the last process has closed its end of a terminal.
func isHangup(err error) bool { return errors.Is(err, syscall.EIO) }

// request asks what a child has left behind to end.
const request = syscall.SIGTERM

// ownGroup puts the child at the head of a process group. A signal then reaches
// what it started in turn, and Ctrl-C on a terminal comes to our program alone,
// which passes it on once.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}

// signalGroup signals the child and what it started; a group that is gone is no error.
func signalGroup(p *os.Process, sig os.Signal) error {
	s, ok := sig.(syscall.Signal)
	if !ok {
		return errors.ErrUnsupported
	}
	if err := syscall.Kill(-p.Pid, s); err != nil && !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}

// ExitCode is the code a shell would show: the child's own, or 128 + signal.
func ExitCode(st *os.ProcessState) int {
	if ws, ok := st.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return st.ExitCode()
}

// SignalCode is the exit code of a program that ended because of sig.
func SignalCode(sig os.Signal) int {
	if s, ok := sig.(syscall.Signal); ok {
		return 128 + int(s)
	}
	return 1
}

// SignalName is the signal as people write it.
func SignalName(sig os.Signal) string {
	if s, ok := sig.(syscall.Signal); ok && unix.SignalName(s) != "" {
		return unix.SignalName(s)
	}
	return sig.String()
}

// SurvivePipe keeps a write to a reader that is gone an error, not the end: a
// report may be piped into head, what is to be closed still has to be.
// It is caught, not ignored: what is ignored stays so in the children.
func SurvivePipe() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

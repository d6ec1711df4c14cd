//go:build unix

package process

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// StopSignals end a program of ours. Containers of nginx are stopped with QUIT.
var StopSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT}

// request asks what a child has left behind to end.
const request = syscall.SIGTERM

// ownGroup puts the child at the head of a process group. A signal then reaches
// what it started in turn, and Ctrl-C on a terminal comes to our program alone,
// which passes it on once.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}

// A group is a command with its descendants.
type group struct{ leader *os.Process }

// startGroup starts cmd.
func startGroup(cmd *exec.Cmd) (group, error) {
	err := execvp(cmd)
	return group{cmd.Process}, err
}

func (g group) signal(sig os.Signal) error { return signalGroup(g.leader, sig) }

func (group) close() {}

// signalGroup signals the child and what it started; a group that is gone is no error.
func signalGroup(p *os.Process, sig os.Signal) error {
	s, ok := sig.(syscall.Signal)
	if !ok {
		return errors.ErrUnsupported
	}
	err := syscall.Kill(-p.Pid, s)
	if runtime.GOOS == "darwin" && errors.Is(err, syscall.EPERM) {
		// macOS also says so of a group that has only zombies left. A leader that we may not signal says it again.
		err = syscall.Kill(p.Pid, 0)
	}
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// endedBy reports whether a process has ended of sig, or with its exit code.
func endedBy(sig os.Signal, st *os.ProcessState) bool { return ExitCode(st) == SignalCode(sig) }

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

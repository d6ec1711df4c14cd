//go:build unix

package process

import (
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

// reapDelay gives goroutines that wait for our own children, such as an alert command, time to reap them first.
const reapDelay = 100 * time.Millisecond

// watchChildren handles SIGCHLD until stop is called. It reacts to a stopped command, and reaps orphans if this is a
// container's PID 1.
func (s *Supervisor) watchChildren() (stop func()) {
	changed, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(changed, syscall.SIGCHLD)
	var watching sync.WaitGroup
	watching.Go(func() {
		var reap <-chan time.Time
		for change := true; ; {
			if change {
				s.handleSuspended()
			}
			if change && reap == nil && os.Getpid() == 1 {
				reap = time.After(reapDelay)
			}
			select {
			case <-done:
				return
			case <-changed:
				change = true
			case <-reap:
				reap, change = nil, !s.reapOrphans()
			}
		}
	})
	return func() {
		signal.Stop(changed)
		close(done)
		watching.Wait()
	}
}

func (s *Supervisor) handleSuspended() {
	for _, c := range s.children {
		switch {
		case !c.exitTime().IsZero():
		case c.foreground:
			s.foreground.suspension.suspendIfStopped(c)
		case stoppedOnTerminalIO(c.Cmd.Process.Pid):
			s.printLine(s.command.Args[0] + ` is stopped: it needs the terminal; start it with "logbraid run -- COMMAND" (Ctrl-C twice ends it)`)
		}
	}
}

// reapOrphans reaps zombie children. It stops and reports false at a supervised command, whose status Child.wait must
// collect.
func (s *Supervisor) reapOrphans() bool {
	for pid := findZombie(); pid != 0; pid = findZombie() {
		if slices.ContainsFunc(s.children, func(c *Child) bool { return c.Cmd.Process.Pid == pid && c.exitTime().IsZero() }) {
			return false
		}
		_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil)
	}
	return true
}

// RaiseExitSignal kills this process with the signal that killed the command, if there was one and it is possible. A shell
// breaks out of a loop on Ctrl-C only if its child died of the signal.
func RaiseExitSignal(st *os.ProcessState) {
	ws, ok := st.Sys().(syscall.WaitStatus)
	if !ok || !ws.Signaled() {
		return
	}
	if os.Getpid() != 1 && makeSignalFatal(ws.Signal()) {
		_ = syscall.Kill(os.Getpid(), ws.Signal())
		time.Sleep(time.Second) // the signal may be delivered to another thread
	}
}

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

// reapDelay lets the goroutines that wait for children of ours, such as an alert command, be first.
const reapDelay = 100 * time.Millisecond

// watchChildren does what SIGCHLD asks for: it handles a command that has stopped, and as a container's first process it
// reaps orphans.
func (s *Supervisor) watchChildren() (stop func()) {
	changed, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(changed, syscall.SIGCHLD)
	var watching sync.WaitGroup
	watching.Go(func() {
		var reap <-chan time.Time
		for change := true; ; {
			if change {
				s.handleStopped()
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

func (s *Supervisor) handleStopped() {
	for _, c := range s.children {
		switch {
		case !c.exitTime().IsZero():
		case c.foreground:
			s.front.suspension.follow(c)
		case stoppedAtTerminal(c.Cmd.Process.Pid):
			s.say(s.command.Args[0] + ` is stopped: it needs the terminal; start it with "logbraid run -- COMMAND" (Ctrl-C twice ends it)`)
		}
	}
}

// reapOrphans reports false if it has met a command, whose status is for Child.wait to take.
func (s *Supervisor) reapOrphans() bool {
	for pid := zombie(); pid != 0; pid = zombie() {
		if slices.ContainsFunc(s.children, func(c *Child) bool { return c.Cmd.Process.Pid == pid && c.exitTime().IsZero() }) {
			return false
		}
		_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil)
	}
	return true
}

// DieAs ends this process by the signal that has ended a command, if one has and that is possible. A shell leaves a loop
// on Ctrl-C only if its child has died of it.
func DieAs(st *os.ProcessState) {
	ws, ok := st.Sys().(syscall.WaitStatus)
	if ok && ws.Signaled() && os.Getpid() != 1 && makeFatal(ws.Signal()) {
		_ = syscall.Kill(os.Getpid(), ws.Signal())
		time.Sleep(time.Second) // another thread may take it
	}
}

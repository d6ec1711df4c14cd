package process

import (
	"os"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/wrap/relay"
)

// A front holds the state for a foreground command. Such a command stays in our process group, so the terminal, job control
// and group signals reach it as they would without the wrapper. Except for prepare, the methods do nothing on a nil front.
type front struct {
	witness    witness
	suspension suspension
	terminal   *terminalProxy // nil unless the command has its own terminal instead of ours
}

func (f *front) prepare(cmd *exec.Cmd, o *relay.Options) {
	f.witness.start()
	if o.TTY && canProxyTerminal() {
		o.Terminal = func(theirs *os.File) { f.terminal = newTerminalProxy(theirs) }
		return
	}
	cmd.Stdin = os.Stdin
}

// ready is called right before the command starts.
func (f *front) ready(s *signals) {
	if f == nil {
		return
	}
	if f.terminal == nil { // the proxy reads Ctrl-Z as a key, not as a signal
		f.suspension.catch(s.c)
	}
	f.witness.ready()
}

func (f *front) started(p *os.Process) {
	if f != nil && f.terminal != nil {
		f.terminal.start(p)
	}
}

func (f *front) restoreTerminal() {
	if f != nil && f.terminal != nil {
		f.terminal.close()
	}
}

func (f *front) close() {
	if f != nil {
		f.restoreTerminal()
		f.witness.stop()
	}
}

// handleInFront is handle for a foreground command. While the command runs, every signal is left to it, even a repeated one.
func (s *Supervisor) handleInFront(sig os.Signal, now time.Time) (quit bool) {
	c := s.children[0]
	c.noteStop(sig)
	defer s.front.suspension.note(sig, now, c)
	asks := s.signals.requestsExit(sig)
	if asks && s.Signal == nil {
		s.Signal = sig
	}
	if exited := c.exitTime(); !exited.IsZero() {
		return asks && now.Sub(exited) > SamePress // an earlier signal is the one that ended the command
	}
	if !s.front.witness.reached(sig, c.Cmd.Process) {
		s.forward(sig, false)
	}
	return false
}

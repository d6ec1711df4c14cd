package process

import (
	"os"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/wrap/relay"
)

// A foregroundState holds the state for a foreground command. Such a command stays in our process group, so the terminal, job control
// and group signals reach it as they would without the wrapper. Except for prepare, the methods do nothing on a nil receiver.
type foregroundState struct {
	suspension suspendHandler
	terminal   *terminalProxy // nil unless the command has its own terminal instead of ours
}

func (f *foregroundState) prepare(cmd *exec.Cmd, o *relay.Options) {
	if o.TTY && canProxyTerminal() {
		o.OnTerminal = func(theirs *os.File) { f.terminal = newTerminalProxy(theirs) }
		return
	}
	cmd.Stdin = os.Stdin
}

// beforeStart is called right before the command starts.
func (f *foregroundState) beforeStart(s *signalCatcher) {
	if f == nil {
		return
	}
	if f.terminal == nil { // the proxy reads Ctrl-Z as a key, not as a signal
		f.suspension.catch(s.incoming)
	}
}

func (f *foregroundState) afterStart(p *os.Process) {
	if f != nil && f.terminal != nil {
		f.terminal.start(p)
	}
}

func (f *foregroundState) restoreTerminal() {
	if f != nil && f.terminal != nil {
		f.terminal.close()
	}
}

// handleForegroundSignal is handleSignal for a foreground command. While it runs, every signal is left to it, even a repeated one.
func (s *Supervisor) handleForegroundSignal(sig os.Signal, now time.Time) (quit bool) {
	c := s.children[0]
	c.trackStopSignal(sig)
	defer s.foreground.suspension.onSignal(sig, now, c)
	requestsExit := s.signals.requestsExit(sig)
	if requestsExit && s.FirstStopSignal == nil {
		s.FirstStopSignal = sig
	}
	if exited := c.exitTime(); !exited.IsZero() {
		return requestsExit && now.Sub(exited) > SignalDebounce // an earlier signal is the one that ended the command
	}
	s.forwardSignal(sig, false)
	return false
}

//go:build unix

package process

import (
	"bytes"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// A terminalProxy connects our terminal to the command's under --tty, as script(1) does: ours is raw, and keys and
// window size go to theirs. The relay brings the output back.
type terminalProxy struct {
	theirs  *os.File
	saved   *term.State // of our terminal; nil while it is not raw
	signals chan os.Signal
	stop    chan struct{}
	running sync.WaitGroup
	closed  sync.Once
}

// keyWait is how often the proxy looks up from the keyboard. A blocking read would take the first line that is typed for
// the shell.
const keyWait = 50 * time.Millisecond

func canProxyTerminal() bool {
	inFront, _ := foreground()
	return inFront && term.IsTerminal(0) && term.IsTerminal(1) && term.IsTerminal(2)
}

// newTerminalProxy gives the command's terminal the size and the settings of ours. It returns nil without a descriptor.
func newTerminalProxy(theirs *os.File) *terminalProxy {
	fd, err := unix.FcntlInt(theirs.Fd(), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return nil
	}
	p := &terminalProxy{theirs: os.NewFile(uintptr(fd), "terminal"), signals: make(chan os.Signal, 1), stop: make(chan struct{})}
	if settings, err := term.GetState(0); err == nil {
		_ = term.Restore(fd, settings)
	}
	signal.Notify(p.signals, syscall.SIGWINCH)
	_ = pty.InheritSize(os.Stdin, p.theirs)
	p.takeKeyboard()
	return p
}

// takeKeyboard reports whether the keys are ours. After "bg" they are not.
func (p *terminalProxy) takeKeyboard() bool {
	inFront, _ := foreground()
	if inFront && p.saved == nil {
		p.saved, _ = term.MakeRaw(0)
		_ = pty.InheritSize(os.Stdin, p.theirs)
	}
	return inFront
}

func (p *terminalProxy) restore() {
	if p.saved != nil {
		_ = term.Restore(0, p.saved)
		p.saved = nil
	}
}

func (p *terminalProxy) start(command *os.Process) {
	p.running.Go(func() {
		keys := make([]byte, 4096)
		for {
			select {
			case <-p.stop:
				return
			case <-p.signals:
				_ = pty.InheritSize(os.Stdin, p.theirs)
			default:
			}
			var wait unix.FdSet
			if p.takeKeyboard() {
				wait.Set(0)
			}
			timeout := unix.NsecToTimeval(keyWait.Nanoseconds())
			if n, _ := unix.Select(1, &wait, nil, nil, &timeout); n < 1 { // macOS cannot poll /dev/tty
				continue
			}
			n, err := os.Stdin.Read(keys)
			if err != nil || !p.send(keys[:n]) {
				return
			}
			if p.suspends(keys[:n], command) {
				p.suspend(command)
			}
		}
	})
}

// send reports false if the command's terminal is gone. The relay has made it non-blocking.
func (p *terminalProxy) send(keys []byte) bool {
	for len(keys) > 0 {
		n, err := p.theirs.Write(keys)
		if err != nil && !errors.Is(err, syscall.EAGAIN) {
			return false
		}
		keys = keys[n:]
		if err != nil {
			select {
			case <-p.stop:
				return false
			case <-time.After(time.Millisecond):
			}
		}
	}
	return true
}

// suspends reports whether the keys hold a Ctrl-Z that is meant to stop the command. The kernel does not stop a session
// leader for it. A shell in the command's terminal does its own job control.
func (p *terminalProxy) suspends(keys []byte, command *os.Process) bool {
	settings, err := unix.IoctlGetTermios(int(p.theirs.Fd()), getTermios)
	if err != nil || settings.Lflag&unix.ISIG == 0 || settings.Cc[unix.VSUSP] == 0 || bytes.IndexByte(keys, settings.Cc[unix.VSUSP]) < 0 {
		return false
	}
	group, err := unix.IoctlGetInt(int(p.theirs.Fd()), unix.TIOCGPGRP)
	return err == nil && group == command.Pid
}

// suspend stops the command and our own job, until the shell continues that.
func (p *terminalProxy) suspend(command *os.Process) {
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	_ = signalGroup(command, syscall.SIGSTOP)
	p.restore()
	_ = syscall.Kill(0, syscall.SIGTSTP)
	select {
	case <-continued:
	case <-time.After(time.Second): // there is no shell above us, so the kernel has not stopped us
	}
	p.takeKeyboard()
	_ = signalGroup(command, syscall.SIGCONT)
}

func (p *terminalProxy) close() {
	p.closed.Do(func() {
		close(p.stop)
		p.running.Wait()
		signal.Stop(p.signals)
		p.restore()
		_ = p.theirs.Close()
	})
}

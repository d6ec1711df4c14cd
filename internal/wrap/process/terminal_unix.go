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

// A terminalProxy connects our terminal to the command's under --tty, as script(1) does. It puts ours in raw mode, and
// forwards keys and window size to the command's. The relay copies the output back.
type terminalProxy struct {
	pty       *os.File
	saved     *term.State // our terminal's original state; nil while it is not in raw mode
	signals   chan os.Signal
	stop      chan struct{}
	running   sync.WaitGroup
	closeOnce sync.Once
}

// keyPollTimeout is the timeout for polling the keyboard. A blocking read would swallow the first line typed for the shell after
// the command has exited.
const keyPollTimeout = 50 * time.Millisecond

func canProxyTerminal() bool {
	if isForeground, _ := inForeground(); !isForeground {
		return false
	}
	return term.IsTerminal(0) && term.IsTerminal(1) && term.IsTerminal(2)
}

// newTerminalProxy copies our terminal's size and settings to the command's. It returns nil if it cannot duplicate the
// descriptor.
func newTerminalProxy(theirs *os.File) *terminalProxy {
	fd, err := unix.FcntlInt(theirs.Fd(), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return nil
	}
	p := &terminalProxy{pty: os.NewFile(uintptr(fd), "terminal"), signals: make(chan os.Signal, 1), stop: make(chan struct{})}
	if settings, err := term.GetState(0); err == nil {
		_ = term.Restore(fd, settings)
	}
	signal.Notify(p.signals, syscall.SIGWINCH)
	_ = pty.InheritSize(os.Stdin, p.pty)
	p.enterRawMode()
	return p
}

// enterRawMode reports whether this process is in the foreground, and if so puts the terminal in raw mode. After "bg" it
// reports false.
func (p *terminalProxy) enterRawMode() bool {
	isForeground, _ := inForeground()
	if isForeground && p.saved == nil {
		p.saved, _ = term.MakeRaw(0)
		_ = pty.InheritSize(os.Stdin, p.pty)
	}
	return isForeground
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
				_ = pty.InheritSize(os.Stdin, p.pty)
			default:
			}
			var wait unix.FdSet
			if p.enterRawMode() {
				wait.Set(0)
			}
			timeout := unix.NsecToTimeval(keyPollTimeout.Nanoseconds())
			if n, _ := unix.Select(1, &wait, nil, nil, &timeout); n < 1 { // macOS cannot poll /dev/tty
				continue
			}
			n, err := os.Stdin.Read(keys)
			if err != nil || !p.send(keys[:n]) {
				return
			}
			if p.hasSuspendKey(keys[:n], command) {
				p.suspend(command)
			}
		}
	})
}

// send writes keys to the command's terminal, which the relay has made non-blocking. It reports false if the terminal is
// gone or the proxy is stopping.
func (p *terminalProxy) send(keys []byte) bool {
	for len(keys) > 0 {
		n, err := p.pty.Write(keys)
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

// hasSuspendKey reports whether keys contains a Ctrl-Z that should stop the command. The kernel does not stop a session leader on
// Ctrl-Z. A shell in the command's terminal does its own job control.
func (p *terminalProxy) hasSuspendKey(keys []byte, command *os.Process) bool {
	settings, err := unix.IoctlGetTermios(int(p.pty.Fd()), ioctlGetTermios)
	if err != nil {
		return false
	}
	suspendKey := settings.Cc[unix.VSUSP]
	enabled := settings.Lflag&unix.ISIG != 0 && suspendKey != 0
	if !enabled || bytes.IndexByte(keys, suspendKey) < 0 {
		return false
	}
	group, err := unix.IoctlGetInt(int(p.pty.Fd()), unix.TIOCGPGRP)
	return err == nil && group == command.Pid
}

// suspend stops the command and our own process group, until the shell continues it.
func (p *terminalProxy) suspend(command *os.Process) {
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	_ = signalGroup(command, syscall.SIGSTOP)
	p.restore()
	_ = syscall.Kill(0, syscall.SIGTSTP)
	select {
	case <-continued:
	case <-time.After(time.Second): // there is no parent shell, so the kernel did not stop us
	}
	p.enterRawMode()
	_ = signalGroup(command, syscall.SIGCONT)
}

func (p *terminalProxy) close() {
	p.closeOnce.Do(func() {
		close(p.stop)
		p.running.Wait()
		signal.Stop(p.signals)
		p.restore()
		_ = p.pty.Close()
	})
}

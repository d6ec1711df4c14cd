//go:build unix

package process

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// sigInfo is what a terminal sends on Ctrl-T. It is 0 on Linux, which has no such signal.
var sigInfo = unix.SignalNum("SIGINFO")

// signals are those that are meant for the commands.
type signals struct {
	c       chan os.Signal
	ignored []os.Signal // when this process started
}

// catchSignals catches all but those that the commands may have to inherit as ignored: catching one resets it for them.
func catchSignals() *signals {
	s := &signals{c: make(chan os.Signal, 16)}
	// Go's runtime keeps an inherited "ignore" for HUP and INT only. A shell that ignores INT for a background job
	// ignores QUIT with it.
	if signal.Ignored(syscall.SIGINT) {
		signal.Ignore(syscall.SIGQUIT)
	}
	for sig := syscall.Signal(1); sig <= lastSignal; sig++ {
		switch sig {
		case syscall.SIGCHLD, syscall.SIGURG: // our children's, and the runtime's own
		case syscall.SIGTSTP, syscall.SIGCONT, syscall.SIGTTIN, syscall.SIGTTOU: // see catchIgnored
		case syscall.SIGPIPE:
			// A report may be piped into head; what is to be closed still has to be.
			signal.Notify(make(chan os.Signal, 1), sig)
		default:
			if signal.Ignored(sig) {
				s.ignored = append(s.ignored, sig)
			} else {
				signal.Notify(s.c, sig)
			}
		}
	}
	return s
}

// catchIgnored catches the rest, once the commands have started: gunicorn under nohup still reloads on HUP.
// With a command in front, job control is left to the terminal and to the suspension.
func (s *signals) catchIgnored(inFront bool) {
	catch := slices.Clone(s.ignored)
	_, err := foreground()
	if err != nil { // on a terminal these are about our own reads and writes
		catch = append(catch, syscall.SIGTTIN, syscall.SIGTTOU)
	}
	if err != nil || !inFront {
		catch = append(catch, syscall.SIGTSTP, syscall.SIGCONT)
	}
	for _, sig := range catch {
		signal.Notify(s.c, sig)
	}
}

// asksToEnd is false for HUP, on which servers reload.
func (s *signals) asksToEnd(sig os.Signal) bool {
	return sig != syscall.SIGHUP && slices.Contains(StopSignals, sig) && !slices.Contains(s.ignored, sig)
}

// forGroup reports whether a signal is a terminal's, which would have reached all of a command's processes. Servers
// give QUIT and WINCH meanings of their own, for their first process only.
func forGroup(sig os.Signal) bool {
	switch sig {
	case syscall.SIGINT, syscall.SIGTSTP, syscall.SIGCONT:
		return true
	case syscall.SIGQUIT, syscall.SIGWINCH, sigInfo:
		is, _ := foreground()
		return is
	}
	return false
}

// foreground reports whether this process gets its terminal's keys, or an error if it has no terminal.
func foreground() (bool, error) {
	fd, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return false, err
	}
	defer unix.Close(fd)
	group, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP)
	ours, _ := unix.Getpgid(0)
	return group == ours, err
}

// suspendOn stops this process on a terminal's Ctrl-Z, so that the shell takes over. Elsewhere TSTP is the command's
// alone: Sidekiq, for one, stops taking jobs and goes on logging.
func suspendOn(sig os.Signal) {
	if sig != syscall.SIGTSTP {
		return
	}
	if is, _ := foreground(); is {
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	}
}

// hungUp reports whether a process has died of HUP or QUIT, which others take for something else than the end.
func hungUp(st *os.ProcessState) bool {
	ws, ok := st.Sys().(syscall.WaitStatus)
	return ok && ws.Signaled() && (ws.Signal() == syscall.SIGHUP || ws.Signal() == syscall.SIGQUIT)
}

func (s *signals) wasIgnored(sig os.Signal) bool { return slices.Contains(s.ignored, sig) }

//go:build unix

package process

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// statusSignal is what a terminal sends on Ctrl-T. It is 0 on Linux, which has no such signal.
var statusSignal = unix.SignalNum("SIGINFO")

// signalCatcher receives the signals that are meant for the commands.
type signalCatcher struct {
	incoming chan os.Signal
	ignored  []os.Signal // signals that were ignored when this process started
}

// catchSignals starts catching signals, except for those that the commands may have to inherit as ignored: a caught signal
// is reset to its default in a child.
func catchSignals() *signalCatcher {
	s := &signalCatcher{incoming: make(chan os.Signal, 256)}
	// Go's runtime preserves an inherited SIG_IGN only for HUP and INT. A shell that ignores INT for a background job also
	// ignores QUIT. To ignore any other signal, the command must do so itself, as with trap.
	if signal.Ignored(syscall.SIGINT) {
		signal.Ignore(syscall.SIGQUIT)
	}
	for sig := syscall.Signal(1); sig <= maxSignal; sig++ {
		switch sig {
		case syscall.SIGCHLD, syscall.SIGURG: // CHLD is about our children, and the runtime uses URG
		case syscall.SIGTSTP, syscall.SIGCONT, syscall.SIGTTIN, syscall.SIGTTOU: // see catchRemaining
		case syscall.SIGPIPE:
			// A report may be piped into head. Survive that, so that cleanup still runs.
			signal.Notify(make(chan os.Signal, 1), sig)
		default:
			if signal.Ignored(sig) {
				s.ignored = append(s.ignored, sig)
			} else {
				signal.Notify(s.incoming, sig)
			}
		}
	}
	return s
}

// catchRemaining catches the remaining signals. Call it once the commands have started. Ignored signals are forwarded too:
// gunicorn under nohup still reloads on HUP. With a foreground command, job control is left to the terminal and to the
// suspendHandler.
func (s *signalCatcher) catchRemaining(isForeground bool) {
	catch := slices.Clone(s.ignored)
	_, err := inForeground()
	if err != nil { // no terminal; with one, these signals are about our own reads and writes
		catch = append(catch, syscall.SIGTTIN, syscall.SIGTTOU)
	}
	if err != nil || !isForeground {
		catch = append(catch, syscall.SIGTSTP, syscall.SIGCONT)
	}
	for _, sig := range catch {
		signal.Notify(s.incoming, sig)
	}
}

// requestsExit reports whether sig is a stop signal that was not ignored at startup. HUP does not count, because servers
// reload on it.
func (s *signalCatcher) requestsExit(sig os.Signal) bool {
	return sig != syscall.SIGHUP && slices.Contains(StopSignals, sig) && !slices.Contains(s.ignored, sig)
}

// isGroupSignal reports whether sig is a terminal signal, which would have reached all of a command's processes. Servers give
// QUIT and WINCH their own meanings, for the main process only, so those count only in a terminal's foreground.
func isGroupSignal(sig os.Signal) bool {
	switch sig {
	case syscall.SIGINT, syscall.SIGTSTP, syscall.SIGCONT:
		return true
	case syscall.SIGQUIT, syscall.SIGWINCH, statusSignal:
		isForeground, _ := inForeground()
		return isForeground
	}
	return false
}

// inForeground reports whether this process is in its terminal's foreground process group. It fails if there is no terminal.
func inForeground() (bool, error) {
	fd, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return false, err
	}
	defer unix.Close(fd)
	group, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP)
	ours, _ := unix.Getpgid(0)
	return group == ours, err
}

// suspendOnCtrlZ stops this process on a terminal's Ctrl-Z, so that the shell takes over. Otherwise TSTP is meant only for the
// command: Sidekiq, for example, stops taking jobs but keeps logging.
func suspendOnCtrlZ(sig os.Signal) {
	if sig != syscall.SIGTSTP {
		return
	}
	if isForeground, _ := inForeground(); isForeground {
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	}
}

// killedByHUPOrQUIT reports whether a process was killed by HUP or QUIT, which other programs do not treat as a request to exit.
func killedByHUPOrQUIT(st *os.ProcessState) bool {
	ws, ok := st.Sys().(syscall.WaitStatus)
	if !ok || !ws.Signaled() {
		return false
	}
	return ws.Signal() == syscall.SIGHUP || ws.Signal() == syscall.SIGQUIT
}

func (s *signalCatcher) wasIgnored(sig os.Signal) bool { return slices.Contains(s.ignored, sig) }

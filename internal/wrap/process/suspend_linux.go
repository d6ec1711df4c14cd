package process

import (
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A suspendHandler makes Ctrl-Z stop this process after the command, and only if the command stops. The shell waits for this
// process, and must not get the terminal back while the command is still reading it or restoring its settings.
//
// A command that stops only itself (kill -TSTP $$) does not return the user to the shell; that takes a Ctrl-Z. With
// --tty, Ctrl-Z returns to the shell at once, even if the command handles or ignores it.
type suspendHandler struct {
	caught bool // set before the command starts

	mu      sync.Mutex
	pending bool // TSTP has arrived, and this process has not stopped yet
}

// catch sends TSTP to c, unless there is no terminal or the command must inherit the signal as ignored.
func (s *suspendHandler) catch(c chan<- os.Signal) {
	if _, err := inForeground(); err != nil {
		return
	}
	if old, err := setAction(syscall.SIGTSTP, nil); err == nil && old.handler != sigIgnore {
		s.caught = true
		signal.Notify(c, syscall.SIGTSTP)
	}
}

// onSignal is called for each signal, after the command has received it too.
func (s *suspendHandler) onSignal(sig os.Signal, arrived time.Time, command *Child) {
	if sig != syscall.SIGTSTP || !s.caught {
		return
	}
	s.mu.Lock()
	s.pending = true
	s.mu.Unlock()
	exited := command.exitTime()
	if exited.IsZero() {
		s.suspendIfStopped(command)
	} else if arrived.Sub(exited) > SignalDebounce { // only delivery is left; an earlier TSTP may be what ended the command
		suspendIf(func() bool { return true })
	}
}

// suspendIfStopped stops this process if a TSTP is pending and the command has stopped. Call it whenever the command may have stopped.
func (s *suspendHandler) suspendIfStopped(command *Child) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stopped := func() bool { return waitid(unix.P_PID, command.Cmd.Process.Pid, unix.WSTOPPED|unix.WNOWAIT).pid != 0 }
	if !s.pending || !stopped() {
		return
	}
	s.pending = false
	suspendIf(stopped)
	if stopped() { // CONT was sent only to this process
		_ = command.signal(syscall.SIGCONT, false)
	}
}

// suspendIf stops this process with TSTP if the condition holds, and returns when it is continued. The signal is made pending
// before the condition is checked, so a CONT that arrives in between cancels it.
func suspendIf(condition func() bool) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var tstp, mask unix.Sigset_t
	tstp.Val[0] = 1 << (syscall.SIGTSTP - 1)
	_ = unix.PthreadSigmask(unix.SIG_BLOCK, &tstp, &mask)
	_ = unix.Tgkill(os.Getpid(), unix.Gettid(), syscall.SIGTSTP)
	action := sigaction{handler: sigIgnore}
	if condition() {
		action.handler = sigDefault
	}
	caught, err := setAction(syscall.SIGTSTP, &action)
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &mask, nil)
	if err == nil {
		_, _ = setAction(syscall.SIGTSTP, &caught)
	}
}

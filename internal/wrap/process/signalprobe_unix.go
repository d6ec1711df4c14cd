//go:build unix

package process

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// probeWait is how long a signal is held back, in case its sender is still on the way to the other processes.
	probeWait = 100 * time.Millisecond
	// probePollInterval is the pause between two polls during probeWait.
	probePollInterval = 5 * time.Millisecond
	// probeMemory is how long the probe's copy of a signal stands for ours. An older one was sent to our children only.
	probeMemory = time.Second
)

// A signalProbe distinguishes a signal that the command has received too from one sent only to this process. Go does not expose a
// signal's origin. So an idle shell runs beside the command, and reports the signals that it receives.
//
// Like the command, the shell is either in our process group or in one of its own. There it is reached only by a sender that
// signals every process, as Slurm and systemd do.
//
// Without /bin/sh, all signals are forwarded, except INT and QUIT while we are in the terminal's foreground.
//
// The command still gets a signal twice if:
//
//   - there is no /bin/sh, or the sender selects processes by name and so misses the shell;
//   - the signal reaches the shell more than probeWait after us, or more than probeMemory before us;
//   - the signal was ignored when we started;
//   - the signal is CONT, TTIN or TTOU, or it is WINCH and the command is not in a terminal's foreground;
//   - a foreground command has left our process group, or a background command has left our cgroup.
type signalProbe struct {
	shell      *probeShell // nil if there is none
	foreground bool        // the command and the shell are in our process group

	received    signalTimes             // by the shell, and not matched with one of ours yet
	lastMatched map[os.Signal]time.Time // when each signal last reached both the shell and us
	lastMissed  map[os.Signal]time.Time // when the last wait for each signal ended without it
}

// start starts the shell, unless it is running or the system has none.
func (p *signalProbe) start(foreground bool) {
	p.foreground = foreground
	if p.shell == nil {
		p.shell = startProbeShell(!foreground, &p.received)
	}
}

// waitReady waits until the probe is listening. It discards the signals received so far, because the command has not started
// yet.
func (p *signalProbe) waitReady() {
	p.poll()
	p.received.clear()
	p.lastMatched = map[os.Signal]time.Time{}
	p.lastMissed = map[os.Signal]time.Time{}
}

func (p *signalProbe) stop() {
	if p.shell != nil {
		p.shell.stop()
		p.shell = nil
	}
}

// poll brings received up to date. It replaces a shell that does not reply.
func (p *signalProbe) poll() {
	if p.shell != nil && !p.shell.sync() {
		p.stop()
		p.start(p.foreground)
	}
}

// gotToo reports whether a signal that this process received has also reached the probe. It waits up to probeWait for that,
// while mayWait returns true.
func (p *signalProbe) gotToo(sig os.Signal, mayWait func() bool) bool {
	hasTerminal, _ := inForeground()
	switch sig {
	case syscall.SIGWINCH, statusSignal: // the shell ignores them
		return hasTerminal && p.foreground
	case syscall.SIGCONT, syscall.SIGTTIN, syscall.SIGTTOU: // the shell does not report them
		return false
	}
	keyboardSignal := sig == syscall.SIGINT || sig == syscall.SIGQUIT || sig == syscall.SIGTSTP
	fromKeyboard := hasTerminal && keyboardSignal
	if p.shell == nil {
		return fromKeyboard && p.foreground // a guess
	}
	arrived := time.Now()
	// A repeat that has queued up behind the first does not wait again. timeout(1) sends two, which the command should get together.
	if arrived.Sub(p.lastMissed[sig]) < probePollInterval {
		return false
	}
	for {
		p.poll()
		if arrived.Sub(p.received.take(SignalName(sig))) < probeMemory {
			p.lastMatched[sig] = time.Now()
			return true
		}
		// Two signals that we receive separately may be coalesced for the shell.
		if arrived.Sub(p.lastMatched[sig]) < SignalDebounce {
			return true
		}
		if time.Since(arrived) >= probeWait {
			p.lastMissed[sig] = time.Now()
			return false
		}
		if fromKeyboard || !mayWait() {
			return false
		}
		time.Sleep(probePollInterval)
	}
}

// standsFor reports whether a signal that reached the probe has reached the command. That may have moved out of the sender's sight.
func (p *signalProbe) standsFor(command *os.Process) bool {
	if p.foreground {
		theirs, err := unix.Getpgid(command.Pid)
		ours, _ := unix.Getpgid(0)
		return err == nil && theirs == ours
	}
	theirs := cgroupOf(command.Pid)
	return theirs == "" || strings.HasPrefix(theirs, cgroupOf(os.Getpid()))
}

// cgroupOf returns the path of a process's cgroup (v2) with a final slash, or "" if that is unknown.
func cgroupOf(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	for line := range strings.Lines(string(text)) {
		if path, ok := strings.CutPrefix(line, "0::"); ok {
			return strings.TrimRight(path, "/\n") + "/"
		}
	}
	return ""
}

//go:build unix

package process

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A signalProbe distinguishes a signal sent to our process group, which the command has received too, from one sent only to this
// process. Go does not expose a signal's origin. So an idle shell runs in the group, and is polled for the signals that it
// has received.
type signalProbe struct {
	cmd               *exec.Cmd // nil if there is no probe
	requests, replies *os.File
	replyReader       *bufio.Reader // reads replies

	received map[string]bool         // names of signals that it has reported and that are not handled yet
	lastSent map[os.Signal]time.Time // when each signal was last sent to the group
}

// probeScript prints the name of each common signal that it receives, and replies to each input line with an empty line.
// Other signals kill it. A trap makes read fail just as EOF does, so $trapped distinguishes them.
const probeScript = `ulimit -c 0
for s in HUP INT QUIT TERM USR1 USR2 TSTP; do trap "echo SIG$s; trapped=1" $s; done
while trapped=; read -r line && echo || [ "$trapped" ]; do :; done`

// start starts the shell. It does nothing if there is none.
func (p *signalProbe) start() {
	stdin, requests, err1 := os.Pipe()
	replies, stdout, err2 := os.Pipe()
	defer stdin.Close()
	defer stdout.Close()
	cmd := &exec.Cmd{
		Path:   "/bin/sh",
		Args:   []string{"sh", "-c", probeScript, "logbraid-signals"},
		Env:    []string{},
		Dir:    "/",
		Stdin:  stdin,
		Stdout: stdout,
	}
	if errors.Join(err1, err2) != nil || cmd.Start() != nil {
		_, _ = requests.Close(), replies.Close()
		return
	}
	p.cmd, p.requests, p.replies, p.replyReader = cmd, requests, replies, bufio.NewReader(replies)
}

// waitReady waits until the probe is listening. It discards the signals received so far, because the command has not started
// yet.
func (p *signalProbe) waitReady() {
	p.received, p.lastSent = map[string]bool{}, map[os.Signal]time.Time{}
	if p.cmd != nil {
		p.poll()
	}
	clear(p.received)
}

// stop kills the probe and returns its exit state, or nil if there is no probe.
func (p *signalProbe) stop() *os.ProcessState {
	cmd := p.cmd
	if cmd == nil {
		return nil
	}
	_ = cmd.Process.Kill() // it may be stopped
	_ = cmd.Wait()
	_, _ = p.requests.Close(), p.replies.Close()
	p.cmd = nil
	return cmd.ProcessState
}

// reachedCommand reports whether a signal that this process received has also reached the command.
func (p *signalProbe) reachedCommand(sig os.Signal, command *os.Process) bool {
	isForeground, _ := inForeground()
	switch sig {
	case syscall.SIGWINCH, statusSignal: // the probe ignores them
		return isForeground
	case syscall.SIGCONT, syscall.SIGTTIN, syscall.SIGTTOU: // caught only without a terminal
		return false
	}
	keyboardSignal := sig == syscall.SIGINT || sig == syscall.SIGQUIT || sig == syscall.SIGTSTP
	group := isForeground && keyboardSignal // a guess, for when there is no probe
	if p.cmd != nil {
		p.poll()
		// Two signals that we receive separately may be coalesced for the probe.
		group = p.received[SignalName(sig)] || time.Since(p.lastSent[sig]) < SignalDebounce
		if p.received[SignalName(sig)] {
			p.lastSent[sig] = time.Now()
		}
		delete(p.received, SignalName(sig))
	}
	theirs, err := unix.Getpgid(command.Pid)
	ours, _ := unix.Getpgid(0)
	return group && err == nil && theirs == ours
}

// poll adds the signals sent to the group so far to received. It replaces a probe that does not reply.
func (p *signalProbe) poll() {
	_, _ = p.requests.WriteString("\n")
	_ = p.replies.SetReadDeadline(time.Now().Add(5 * time.Second))
	for {
		line, err := p.replyReader.ReadString('\n')
		if err != nil {
			break
		}
		if line == "\n" {
			return
		}
		p.received[strings.TrimSpace(line)] = true
	}
	if st := p.stop(); st != nil {
		p.received[SignalName(syscall.Signal(ExitCode(st)-128))] = true
	}
	p.start()
}

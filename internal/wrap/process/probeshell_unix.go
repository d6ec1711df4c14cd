//go:build unix

package process

import (
	"bufio"
	"context"
	"io"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
)

// probeScript prints the name of each common signal that it receives, and replies to each input line with an empty line.
// Other signals kill it. A trap makes read fail just as EOF does, so $trapped distinguishes them.
const probeScript = `ulimit -c 0
for s in HUP INT QUIT TERM USR1 USR2 TSTP; do trap "echo SIG$s; trapped=1" $s; done
while trapped=; read -r line && echo || [ "$trapped" ]; do :; done`

// probeName must not match "pkill -f logbraid": the signal would seem to have reached the command too.
const probeName = "signal-probe"

// probeReplyTimeout ends the wait for a shell that is stopped.
const probeReplyTimeout = 5 * time.Second

// A probeShell is the process of a signalProbe.
type probeShell struct {
	cmd      *exec.Cmd
	requests io.Writer
	replies  chan struct{} // closed once the shell is reaped
}

// helperShell returns the command for a script of ours, which keeps no directory in use. The name is for ps.
func helperShell(name, script string) *exec.Cmd {
	return &exec.Cmd{Path: "/bin/sh", Args: []string{"sh", "-c", script, name}, Env: []string{}, Dir: "/"}
}

// startProbeShell starts a shell that notes its signals in received. It returns nil if that fails.
func startProbeShell(ownGroup bool, received *signalTimes) *probeShell {
	cmd := helperShell(probeName, probeScript)
	if ownGroup {
		setNewGroup(cmd)
	}
	requests, err := cmd.StdinPipe()
	if err != nil {
		return nil
	}
	output, err := cmd.StdoutPipe()
	if err != nil || cmd.Start() != nil {
		_ = requests.Close()
		return nil
	}
	s := &probeShell{cmd: cmd, requests: requests, replies: make(chan struct{})}
	go s.read(output, received)
	return s
}

func (s *probeShell) read(output io.Reader, received *signalTimes) {
	defer close(s.replies)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if name := lines.Text(); name != "" {
			received.add(name)
		} else {
			s.replies <- struct{}{}
		}
	}
	_ = s.cmd.Wait()
	if state := s.cmd.ProcessState; state != nil {
		received.add(SignalName(syscall.Signal(ExitCode(state) - 128)))
	}
}

// sync waits until the signals that the shell has received so far are noted, and reports whether it still replies.
func (s *probeShell) sync() bool {
	_, _ = io.WriteString(s.requests, "\n")
	limit, cancel := awake.WithTimeout(context.Background(), probeReplyTimeout)
	defer cancel()
	select {
	case _, running := <-s.replies:
		return running
	case <-limit.Done():
		return false
	}
}

// stop kills the shell, and waits until it is reaped.
func (s *probeShell) stop() {
	_ = s.cmd.Process.Kill()
	for range s.replies {
	}
}

// signalTimes holds when each signal was last received, by name. It is safe for concurrent use.
type signalTimes struct{ byName sync.Map }

func (t *signalTimes) add(name string) { t.byName.Store(name, time.Now()) }

func (t *signalTimes) clear() { t.byName.Clear() }

// take removes a signal and returns its time, which is zero if there is none.
func (t *signalTimes) take(name string) time.Time {
	value, _ := t.byName.LoadAndDelete(name)
	at, _ := value.(time.Time)
	return at
}

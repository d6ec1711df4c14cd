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

// A witness tells a signal to our process group, which the command has had, from one to us alone, which it has not. Go
// does not say where a signal comes from. So an idle shell waits in the group, and is asked which signals it has had.
type witness struct {
	cmd          *exec.Cmd // nil: there is none
	ask, answers *os.File
	lines        *bufio.Reader // of answers

	had  map[string]bool         // names of signals that it has reported, and that we have not handled yet
	last map[os.Signal]time.Time // when each came to the group
}

// witnessScript names the usual signals as they come, and answers each line with an empty one. It dies of other signals.
// A trap makes read fail, as the end of the input does.
const witnessScript = `ulimit -c 0
for s in HUP INT QUIT TERM USR1 USR2 TSTP; do trap "echo SIG$s; trapped=1" $s; done
while trapped=; read -r line && echo || [ "$trapped" ]; do :; done`

// start does nothing where there is no shell.
func (w *witness) start() {
	questions, ask, err1 := os.Pipe()
	answers, answer, err2 := os.Pipe()
	defer questions.Close()
	defer answer.Close()
	cmd := &exec.Cmd{Path: "/bin/sh", Args: []string{"sh", "-c", witnessScript, "logbraid-signals"}, Env: []string{}, Dir: "/", Stdin: questions, Stdout: answer}
	if errors.Join(err1, err2) != nil || cmd.Start() != nil {
		_, _ = ask.Close(), answers.Close()
		return
	}
	w.cmd, w.ask, w.answers, w.lines = cmd, ask, answers, bufio.NewReader(answers)
}

// ready returns when the witness listens. What it has had until then, the command will not have had.
func (w *witness) ready() {
	w.had, w.last = map[string]bool{}, map[os.Signal]time.Time{}
	if w.cmd != nil {
		w.hear()
	}
	clear(w.had)
}

// stop returns how the witness has ended, or nil.
func (w *witness) stop() *os.ProcessState {
	cmd := w.cmd
	if cmd == nil {
		return nil
	}
	_ = cmd.Process.Kill() // it may be stopped
	_ = cmd.Wait()
	_, _ = w.ask.Close(), w.answers.Close()
	w.cmd = nil
	return cmd.ProcessState
}

// reached reports whether a signal that we have got has also reached the command.
func (w *witness) reached(sig os.Signal, command *os.Process) bool {
	inFront, _ := foreground()
	switch sig {
	case syscall.SIGWINCH, sigInfo: // the witness ignores them
		return inFront
	case syscall.SIGCONT, syscall.SIGTTIN, syscall.SIGTTOU: // caught only without a terminal
		return false
	}
	group := inFront && (sig == syscall.SIGINT || sig == syscall.SIGQUIT || sig == syscall.SIGTSTP) // the best guess
	if w.cmd != nil {
		w.hear()
		// The witness may get as one what we get as two.
		group = w.had[SignalName(sig)] || time.Since(w.last[sig]) < SamePress
		if w.had[SignalName(sig)] {
			w.last[sig] = time.Now()
		}
		delete(w.had, SignalName(sig))
	}
	theirs, err := unix.Getpgid(command.Pid)
	ours, _ := unix.Getpgid(0)
	return group && err == nil && theirs == ours
}

// hear adds to had the signals that were sent to the group until now. It replaces a witness that does not answer.
func (w *witness) hear() {
	_, _ = w.ask.WriteString("\n")
	_ = w.answers.SetReadDeadline(time.Now().Add(5 * time.Second))
	for {
		line, err := w.lines.ReadString('\n')
		if err != nil {
			break
		}
		if line == "\n" {
			return
		}
		w.had[strings.TrimSpace(line)] = true
	}
	if st := w.stop(); st != nil {
		w.had[SignalName(syscall.Signal(ExitCode(st)-128))] = true
	}
	w.start()
}

//go:build unix

package harness

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/creack/pty"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

// A Terminal is a pseudo-terminal with a program running in it.
type Terminal struct {
	t      testing.TB
	file   *os.File
	output tail
	closed atomic.Bool // no process has the terminal open any more, and its output is read
}

const terminalRows, terminalColumns = 40, 130

// OnTerminal starts a command on a terminal of 40 lines and 130 columns.
func OnTerminal(t testing.TB, cmd *exec.Cmd) *Terminal {
	t.Helper()
	cmd.Env = append(cmd.Environ(), "TERM=xterm-256color", hermetic.Env(t))
	file, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: terminalRows, Cols: terminalColumns})
	if err != nil {
		t.Fatal(err)
	}
	term := &Terminal{t: t, file: file}
	t.Cleanup(func() {
		file.Close()
		if t.Failed() {
			t.Logf("the terminal got %q", term.output.String())
		}
	})
	go func() {
		io.Copy(&term.output, file)
		term.closed.Store(true)
	}()
	return term
}

// WaitFor waits until the program has written text.
func (term *Terminal) WaitFor(text string) {
	term.t.Helper()
	shown := func() bool { return strings.Contains(term.output.String(), text) }
	Until(term.t, "the terminal to show "+text, func() bool { return term.closed.Load() || shown() })
	if !shown() {
		term.t.Fatalf("the program has exited without showing %q", text)
	}
}

// WaitForScreen is WaitFor for a full-screen program, which writes only the cells that change. It resizes the terminal now and then,
// so that the program draws all of them.
func (term *Terminal) WaitForScreen(text string) {
	term.t.Helper()
	resizedAt, extra := time.Now(), uint16(0)
	Until(term.t, "the screen to show "+text, func() bool {
		if time.Since(resizedAt) > 500*time.Millisecond {
			resizedAt = time.Now()
			extra = 1 - extra
			_ = pty.Setsize(term.file, &pty.Winsize{Rows: terminalRows, Cols: terminalColumns + extra}) // fails after the exit
		}
		return term.closed.Load() || strings.Contains(term.output.String(), text)
	})
	term.WaitFor(text)
}

// Output returns the latest of what the program has written.
func (term *Terminal) Output() string { return term.output.String() }

// Press types keys.
func (term *Terminal) Press(keys string) {
	term.t.Helper()
	if _, err := term.file.WriteString(keys); err != nil {
		term.t.Fatal(err)
	}
}

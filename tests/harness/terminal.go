//go:build unix

package harness

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/creack/pty"
)

// A Terminal is a real one, with a program in it.
type Terminal struct {
	t      testing.TB
	file   *os.File
	output tail
}

// OnTerminal starts a command on a terminal of 40 lines and 130 columns.
func OnTerminal(t testing.TB, cmd *exec.Cmd) *Terminal {
	t.Helper()
	cmd.Env = append(cmd.Environ(), "TERM=xterm-256color")
	file, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: 40, Cols: 130})
	if err != nil {
		t.Fatal(err)
	}
	term := &Terminal{t: t, file: file}
	t.Cleanup(func() {
		if file.Close(); t.Failed() {
			t.Logf("the terminal got %q", term.output.String())
		}
	})
	go io.Copy(&term.output, file)
	return term
}

// Shows waits until the program has written a text.
func (term *Terminal) Shows(text string) {
	term.t.Helper()
	Until(term.t, "the terminal to show "+text, func() bool { return strings.Contains(term.output.String(), text) })
}

// Press types keys.
func (term *Terminal) Press(keys string) {
	term.t.Helper()
	if _, err := term.file.WriteString(keys); err != nil {
		term.t.Fatal(err)
	}
}

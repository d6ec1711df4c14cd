//go:build unix

package top

import (
	"errors"
	"syscall"

	"github.com/gdamore/tcell/v3"
)

func terminalName(term string) string { return term }

// openTTY opens the controlling terminal, so that stdin may be redirected. A process that has none, as under "su -c", uses stdin and stdout.
func openTTY() (tcell.Tty, error) {
	tty, err := tcell.NewDevTty()
	if err == nil {
		return tty, nil
	}
	if tty, stdinErr := tcell.NewStdIoTty(); stdinErr == nil {
		return stdioTTY{tty}, nil
	}
	return nil, err
}

type stdioTTY struct{ tcell.Tty }

// Stop also makes stdin blocking again. tcell leaves it non-blocking, which would fail the reads of the shell's next command.
func (t stdioTTY) Stop() error {
	return errors.Join(t.Tty.Stop(), syscall.SetNonblock(syscall.Stdin, false))
}

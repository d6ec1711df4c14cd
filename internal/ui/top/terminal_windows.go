package top

import (
	"cmp"

	"github.com/gdamore/tcell/v3"
)

// terminalName returns term, or the terminal that a console emulates: Windows does not set $TERM.
func terminalName(term string) string { return cmp.Or(term, "xterm") }

// openTTY opens the console, so that stdin may be redirected.
func openTTY() (tcell.Tty, error) { return tcell.NewDevTty() }

package cli

import (
	"io"
	"os"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/wrap/relay"
)

// IsUnloggedTerminalFromEnv reports whether w is a terminal, other than one that a wrapper has made in order to log its command's
// output. Only such a terminal may show a secret.
func IsUnloggedTerminalFromEnv(w io.Writer) bool {
	if status, ok := w.(*StatusWriter); ok {
		w = status.out
	}
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && !relay.IsCaptured(os.Environ(), f)
}

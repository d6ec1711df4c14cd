// Package stdio tells a worker whether a supervisor logs what it prints, and gives it streams that are not logged.
package stdio

import (
	"io"
	"os"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// StderrIsLogged reports whether standard error is still the stream that a supervisor reads into the log. environ has that
// supervisor's variables; nil is the process's environment.
func StderrIsLogged(environ []string) bool {
	if environ == nil {
		environ = os.Environ()
	}
	if origin.OfRelay(func(name string) string { return wire.Getenv(environ, name) }) == origin.OtherMachine {
		return false // the name is that of another kernel's pipe
	}
	id := StderrID()
	return id != "" && slices.Contains(environ, "_LOGBRAID_STDERR="+id)
}

// Unlogged returns a writer that prints to f without the output being logged, or f if there is no need or no way.
func Unlogged(f *os.File) io.Writer {
	if f != os.Stdout && f != os.Stderr {
		return f
	}
	open, known := unloggedWriters.Load(f)
	if !known {
		open, _ = unloggedWriters.LoadOrStore(f, sync.OnceValue(func() io.Writer { return openUnlogged(f) }))
	}
	return open.(func() io.Writer)()
}

var unloggedWriters sync.Map // *os.File to a function that returns its writer

// UnloggedFor returns what Unlogged does if out is a stream that is logged, and nil otherwise.
func UnloggedFor(out io.Writer) io.Writer {
	if f, ok := out.(*os.File); ok {
		if w := Unlogged(f); w != out {
			return w
		}
	}
	return nil
}

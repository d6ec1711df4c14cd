// Package sigpipe keeps logbraid's own output from killing the program that it runs in.
//
// Package os ends a program with SIGPIPE when a write to standard output or error finds that the reader has gone. Ignoring
// the signal would also change what the program's own prints do, so only our writes avoid it.
package sigpipe

import (
	"io"
	"os"
)

// Suppress returns a writer to w for which a broken pipe is an error like any other.
func Suppress(w io.Writer) io.Writer {
	if f, ok := w.(*os.File); ok {
		return suppress(f)
	}
	return w
}

package turns

import (
	"io"

	"github.com/logbraid/logbraid/internal/base/sigpipe"
)

// Writer returns a writer to w for logbraid's occasional output. Each write takes a turn, since even a short line would tear
// another process's long one. A broken pipe is an error like any other.
func Writer(w io.Writer) io.Writer { return writer{w} }

type writer struct{ out io.Writer }

func (w writer) Write(p []byte) (int, error) {
	c := Of(w.out)
	c.Take()
	defer c.Release()
	return sigpipe.Suppress(w.out).Write(p)
}

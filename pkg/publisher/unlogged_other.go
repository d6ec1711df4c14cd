//go:build !unix

package publisher

import (
	"io"
	"os"
)

// openUnlogged returns f: a process cannot tell here whether that is logged.
func openUnlogged(f *os.File) io.Writer { return f }

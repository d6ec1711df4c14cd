//go:build !unix

package sigpipe

import (
	"io"
	"os"
)

func suppress(f *os.File) io.Writer { return f }

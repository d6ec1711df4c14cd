//go:build !unix

package cli

import "os"

// hungUp would return when the reader of a pipe has gone; here only a write finds out.
func hungUp(*os.File) bool { return false }

//go:build !unix

package output

import "os"

// HungUp would return when the reader of a pipe has gone; here only a write finds out.
func HungUp(*os.File) bool { return false }

func hungUp(_, _ *os.File) bool { return false }

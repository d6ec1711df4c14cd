//go:build !linux

package filesystem

import "os"

// Boot is not known here.
func (OS) Boot(string) string { return "" }

// forgetPages does nothing: this is for Linux.
func forgetPages(*os.File) {}

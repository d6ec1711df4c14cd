//go:build !linux

package filesystem

import "os"

// Session is not known here.
func Session(string) string { return "" }

// mountID is not known here.
func mountID(string) string { return "" }

// forgetPages does nothing: this is for Linux.
func forgetPages(*os.File, int64) {}

//go:build !linux

package filesystem

import "os"

// Session is available only on Linux.
func Session(string) string { return "" }

// mountID is available only on Linux.
func mountID(string) string { return "" }

// dropPageCache is implemented only on Linux.
func dropPageCache(*os.File, int64) {}

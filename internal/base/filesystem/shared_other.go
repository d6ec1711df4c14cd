//go:build !linux && !darwin && !windows

package filesystem

// MayBeShared reports whether other machines may have the file system of path mounted. On this system that is unknown, so it
// assumes so.
func MayBeShared(string) bool { return true }

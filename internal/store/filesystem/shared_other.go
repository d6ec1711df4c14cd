//go:build !linux

package filesystem

// MayBeShared reports whether other machines may have the file system of path mounted. Only Linux is asked.
func MayBeShared(string) bool { return true }

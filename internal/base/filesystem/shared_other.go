//go:build !linux && !darwin && !windows

package filesystem

// MayBeShared reports whether other machines may have the file system of path mounted. Here that is not known.
func MayBeShared(string) bool { return true }

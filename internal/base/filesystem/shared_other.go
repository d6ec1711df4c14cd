//go:build !linux && !darwin && !windows

package filesystem

// MayBeNetworkFS reports whether other machines may have the file system of path mounted. On this system that is unknown, so it
// assumes so.
func MayBeNetworkFS(string) bool { return true }

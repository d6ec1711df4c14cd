//go:build unix && !linux

package filesystem

func isMountPoint(string) bool { return false }

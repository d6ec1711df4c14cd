//go:build !linux

package filesystem

// EndsWithContainer reports false: containers are known only on Linux.
func EndsWithContainer(string) bool { return false }

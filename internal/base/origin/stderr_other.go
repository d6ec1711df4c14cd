//go:build !unix

package origin

// isStderr is needed only where a process can have a private /tmp.
func isStderr(string) bool { return false }

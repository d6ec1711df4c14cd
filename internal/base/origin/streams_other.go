//go:build !unix

package origin

// These matter only where a process can have a private /tmp.

func isStderr(string) bool { return false }

func outputHasReader() bool { return true }

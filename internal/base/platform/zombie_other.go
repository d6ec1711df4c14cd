//go:build unix && !linux && !darwin

package platform

// isZombie is not implemented on this system, so a process counts as running until it is reaped.
func isZombie(int) bool { return false }

// ProcessRuns reports whether a process has not begun to exit. This system does not tell, so it reports false.
func ProcessRuns(int) bool { return false }

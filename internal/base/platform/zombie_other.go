//go:build unix && !linux && !darwin

package platform

// isZombie cannot tell here, so a process counts as running until it is reaped.
func isZombie(int) bool { return false }

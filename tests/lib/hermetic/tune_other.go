//go:build !linux

package hermetic

// TuneForManyProcesses does nothing on this system.
func TuneForManyProcesses() {}

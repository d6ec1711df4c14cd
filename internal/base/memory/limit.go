package memory

import "runtime/debug"

// FitInto makes Go collect garbage before the process reaches its cgroup's limit, which the runtime does not read.
// It leaves a fifth to the executable and to other processes, such as a query in the collector's container.
//
// The setting holds for the whole process until restore is called, so it is for commands and not for libraries.
func FitInto(c Cgroup) (restore func()) {
	limit, ok := c.limit()
	if !ok {
		return func() {}
	}
	AcquireBallast() // Go counts it and the kernel does not, so it is added to the limit
	previous := debug.SetMemoryLimit(limit - limit/5 + int64(BallastBytes()))
	return func() {
		debug.SetMemoryLimit(previous)
		ReleaseBallast()
	}
}

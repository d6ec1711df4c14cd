package memory

import "runtime/debug"

// ReduceHeadroom lets the heap grow by 40 % between garbage collections instead of doubling, unless GOGC has changed that. It
// suits a large heap with few pointers, which is cheap to mark. Like FitInto, it is for commands.
func ReduceHeadroom() (restore func()) {
	const usual, reduced = 100, 40
	if previous := debug.SetGCPercent(reduced); previous != usual {
		debug.SetGCPercent(previous)
		return func() {}
	}
	return func() { debug.SetGCPercent(usual) }
}

//go:build unix && !race

package harness

// Race reports whether the race detector is on, which makes microsecond timings meaningless.
const Race = false

//go:build race

package testutil

// Race reports whether the race detector is on. It distorts timings and memory use, and makes sync.Pool drop items at random.
const Race = true

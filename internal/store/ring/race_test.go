//go:build race && linux

package ring

// The race detector makes atomic stores in its own C code, where Go cannot recover from a fault.
const raceDetector = true

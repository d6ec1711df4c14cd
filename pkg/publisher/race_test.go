//go:build race

package publisher

// Under the race detector sync.Pool drops items at random, on purpose.
const raceDetector = true

//go:build !race && linux

package ring

const raceDetector = false

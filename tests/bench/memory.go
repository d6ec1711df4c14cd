package main

import (
	"bytes"
	"fmt"
	"os"
)

// The bench never takes a peak from the rusage of its own child. Linux carries the parent's peak across exec, so that figure
// is at least the bench's own.

// gnuTime is a small parent that reports the peak of a command, or of its largest descendant.
const gnuTime = "/usr/bin/time"

// withPeakFile returns a command line that runs args and then writes their peak to a file, for readPeakFile.
func withPeakFile(path string, args []string) []string {
	return append([]string{gnuTime, "--quiet", "--format=%M", "--output=" + path}, args...)
}

// readPeakFile returns the largest resident size of the command, in bytes.
func readPeakFile(path string) (int64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	return parseKiB(text)
}

// peakSoFar returns the largest resident size that a running process has had, in bytes, or 0 once it has exited.
func peakSoFar(pid int) int64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, value, _ := bytes.Cut(status, []byte("VmHWM:"))
	peak, _ := parseKiB(value)
	return peak
}

func parseKiB(text []byte) (int64, error) {
	var kib int64
	_, err := fmt.Sscan(string(text), &kib)
	return kib << 10, err
}

//go:build !linux

package hermetic

// Without /proc there is no sweeper. Each test kills the process groups that it started.

func startSweeper(string) (sweep func(), err error) { return func() {}, nil }

func sweepIfAsked() {}

func killMarked(string) {}

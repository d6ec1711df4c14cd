//go:build unix

package hermetic

import (
	"os"
	"os/signal"
	"regexp"
	"strconv"
	"syscall"
)

// resetProcess undoes what nohup, a background job or a strict umask would pass on to the tests' children.
func resetProcess() {
	syscall.Umask(0o022)
	// A child inherits an ignored signal, but gets the default action for a caught one. Nothing reads the channel, so this
	// process still ignores them.
	for _, sig := range ignoredSignals() {
		signal.Notify(make(chan os.Signal, 1), sig)
	}
}

// ignoredSignals also asks /proc, because package signal does not report the job control signals that a shell ignores in $(...).
func ignoredSignals() (ignored []os.Signal) {
	var mask uint64
	status, _ := os.ReadFile("/proc/self/status") // Linux only
	if m := regexp.MustCompile(`SigIgn:\s*(\w+)`).FindSubmatch(status); m != nil {
		mask, _ = strconv.ParseUint(string(m[1]), 16, 64)
	}
	for sig := syscall.Signal(1); sig < 32; sig++ {
		if signal.Ignored(sig) || mask&(1<<(sig-1)) != 0 {
			ignored = append(ignored, sig)
		}
	}
	return ignored
}

//go:build unix

package harness

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// HangTimeout is the timeout after which the harness assumes a hang. No test depends on it being short.
const HangTimeout = 120 * time.Second

// exitGrace is how long a wait continues after an unexpected exit, since the process's last effects may still be in flight.
const exitGrace = 10 * time.Second

// running maps each Process to the name of its test, until that test ends.
var running sync.Map

// Until polls until cond holds. what completes the sentence "waited in vain for ...". It fails early when a process of the test
// exits unexpectedly.
func Until(t testing.TB, what string, cond func() bool) {
	t.Helper()
	if err := poll(t, cond); err != nil {
		t.Fatalf("waited in vain for %s: %v", what, err)
	}
}

func poll(t testing.TB, cond func() bool) error {
	began := time.Now()
	lastHealthy := began
	for pause := time.Millisecond; ; pause = min(2*pause, 20*time.Millisecond) {
		now, exitErr := time.Now(), unexpectedExit(t) // read before cond, so that cond sees everything the process did
		switch {
		case cond():
			return nil
		case now.Sub(began) > HangTimeout:
			return fmt.Errorf("not within %v", HangTimeout)
		case exitErr == nil:
			lastHealthy = now
		case now.Sub(lastHealthy) > exitGrace:
			return exitErr
		}
		time.Sleep(pause + min(time.Since(now), 200*time.Millisecond)) // a costly cond leaves CPU time for what it awaits
	}
}

// unexpectedExit returns an error if a process of the test, or of a parent test, has exited without the test causing or
// observing it. An exit with status 0 or by a signal counts only if no other process is left to do the work.
func unexpectedExit(t testing.TB) error {
	var last error
	alive := false
	for key, test := range running.Range {
		p := key.(*Process)
		if !strings.HasPrefix(t.Name()+"/", test.(string)+"/") {
			continue
		}
		p.mu.Lock()
		cmd, done := p.cmd, p.done
		p.mu.Unlock()
		select {
		case <-done:
		default:
			alive = true
			continue
		}
		if !p.exitExpected.Load() {
			last = fmt.Errorf("%s has exited (%v)", p.command.Name, cmd.ProcessState)
			if cmd.ProcessState.ExitCode() > 0 {
				return last
			}
		}
	}
	if alive {
		return nil
	}
	return last
}

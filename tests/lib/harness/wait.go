//go:build unix

package harness

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// Guard is how long anything may take before the harness believes that it hangs. No test depends on it being short.
const Guard = 120 * time.Second

// afterExit is how long a wait goes on after an unexpected exit: what the process did last may still be on its way.
const afterExit = 10 * time.Second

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
	allWell := began
	for pause := time.Millisecond; ; pause = min(2*pause, 20*time.Millisecond) {
		now, gone := time.Now(), unexpectedExit(t) // before cond, which thus sees all that the process did
		switch {
		case cond():
			return nil
		case now.Sub(began) > Guard:
			return fmt.Errorf("not within %v", Guard)
		case gone == nil:
			allWell = now
		case now.Sub(allWell) > afterExit:
			return gone
		}
		time.Sleep(pause)
	}
}

// unexpectedExit reports a process of the test, or of a test above it, whose exit the test has neither caused nor seen. An exit
// without an error code counts only if no other process is left to do the work.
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
		if !p.expected.Load() {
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

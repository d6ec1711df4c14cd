//go:build unix

package process

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startedProbe must be called outside a synctest bubble. Virtual time then stands still while the probe waits for its shell.
func startedProbe(t *testing.T) *signalProbe {
	p := new(signalProbe)
	p.start(false)
	t.Cleanup(p.stop)
	p.waitReady()
	return p
}

func TestProbeWaitsForSenderThatSignalsWrapperFirst(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGALRM} { // the second kills the shell
		p := startedProbe(t)
		synctest.Test(t, func(t *testing.T) {
			defer p.stop() // a replacement of the shell belongs to the bubble
			began := time.Now()
			matched := p.gotToo(sig, func() bool {
				if time.Since(began) == probeWait/2 {
					testutil.Must(t, p.shell.cmd.Process.Signal(sig))
				}
				return true
			})
			if !matched {
				t.Errorf("the probe has missed a %s in the middle of its wait", SignalName(sig))
			}
		})
	}
}

func TestProbeForgetsSignalThatSparedWrapper(t *testing.T) {
	p := startedProbe(t)
	p.received.byName.Store("SIGTERM", time.Now().Add(-probeMemory))
	if p.gotToo(syscall.SIGTERM, func() bool { return false }) {
		t.Error("an old signal to the probe keeps a new one from being forwarded")
	}
}

func TestQueuedRepeatDoesNotWaitAgain(t *testing.T) {
	p := startedProbe(t)
	synctest.Test(t, func(t *testing.T) {
		expectWait := func(what string, want time.Duration) {
			began := time.Now()
			matched := p.gotToo(syscall.SIGTERM, func() bool { return true })
			if got := time.Since(began); matched || got != want {
				t.Errorf("%s: got %v after %v, want false after %v", what, matched, got, want)
			}
		}
		expectWait("the first signal", probeWait)
		expectWait("a queued repeat", 0)
		time.Sleep(probePollInterval)
		expectWait("a later signal", probeWait)
	})
}

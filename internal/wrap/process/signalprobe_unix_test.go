//go:build unix

package process

import (
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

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
		// On a busy machine the first poll may use up the wait.
		testutil.Until(t, "a signal during the wait", func() bool {
			return p.gotToo(sig, func() bool {
				_ = p.shell.cmd.Process.Signal(sig)
				return true
			})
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
	testutil.Until(t, "a repeat without a wait", func() bool { // a busy machine may separate the two calls
		p.gotToo(syscall.SIGTERM, func() bool { return true })
		waited := false
		matched := p.gotToo(syscall.SIGTERM, func() bool {
			waited = true
			return false
		})
		return !matched && !waited
	})
}

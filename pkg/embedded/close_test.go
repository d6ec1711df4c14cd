//go:build unix

package embedded

import (
	"context"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCloseWaitsForCancelledWorker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	const script = `trap 'sleep 0.3; echo saved; exit' TERM; echo up; while sleep 0.02; do :; done`
	cmd := m.Command(ctx, "load", "sh", "-c", script)
	testutil.Must(t, cmd.Start())
	defer cmd.Wait()
	eventually(t, dir, func(all []entry) bool { return count(all, func(e entry) bool { return e.Msg == "up" }) > 0 })
	cancel()
	testutil.Must(t, m.Close(ctx))
	all := readLog(t, dir)
	if count(all, func(e entry) bool { return e.Msg == "saved" || e.Msg == "worker stopped" }) != 2 {
		t.Errorf("want the worker's last line and its ending; got %+v", all)
	}
}

func TestWaitForCancelledWorkersIsLimited(t *testing.T) {
	for name, c := range map[string]struct {
		running, closed bool
		deadline, want  time.Duration
	}{
		"no deadline":    {want: 11 * time.Second},
		"long deadline":  {deadline: time.Minute, want: 11 * time.Second},
		"short deadline": {deadline: 2 * time.Second, want: time.Second},
		"not cancelled":  {running: true},
		"second Close":   {closed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			workerCtx, stop := context.WithCancel(t.Context())
			defer stop()
			if !c.running {
				stop()
			}
			m := &Master{masterState: &masterState{closing: c.closed}}
			done := make(chan struct{})
			defer close(done)
			for range 3 {
				m.runningCmds.Store(&Cmd{Cmd: &exec.Cmd{WaitDelay: time.Hour}, ctx: workerCtx, done: done}, nil)
			}
			ctx := t.Context()
			if c.deadline > 0 {
				limited, cancel := context.WithTimeout(ctx, c.deadline)
				defer cancel()
				ctx = limited
			}
			began := time.Now()
			m.awaitCancelledCmdsWithin(ctx)
			if got := time.Since(began); got != c.want {
				t.Errorf("%s: waited for %v, want %v", name, got, c.want)
			}
		})
	}
}

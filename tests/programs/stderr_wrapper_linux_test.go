//go:build integration

package programs

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A start script leaves a worker in the background. Its relay goes on, but no wrapper will count its records.
func TestWorkerThatOutlivesRunReportsForItself(t *testing.T) {
	long.Costly(t)
	s := newScene(t)
	s.serverIsDown()
	s.setenv("LOGBRAID_BUFFER_DIR=" + s.path("buffers"))
	testutil.Must(t, syscall.Mkfifo(s.path("input"), 0o600))
	input := testutil.Value(os.OpenFile(s.path("input"), os.O_RDWR, 0))
	defer input.Close()
	const script = `"$0" run -- sh -c '"$0" <input &' "$1" >out 2>err`
	s.role("worker", "sh", "-c", script, harness.Program(t, "logbraid"))
	s.subject.WaitOK()
	harness.Until(t, "the relay to notice the wrapper's exit", func() bool {
		buffers := ring.ListReadable([]string{s.path("buffers")}, "")
		return !slices.ContainsFunc(buffers, func(b ring.FileStatus) bool { return ring.OwnerDrainsWorkers(b.Path) })
	})
	testutil.Value(input.WriteString("stop\n"))
	harness.Until(t, "the worker's last line", func() bool { return strings.Contains(s.read("err"), "3 records are not delivered yet") })
	s.killLeftovers()
}

// killLeftovers ends the relay, which would wait for the server.
func (s *scene) killLeftovers() {
	harness.Until(s.T, "the relay to end", func() bool {
		return !slices.ContainsFunc(ring.ListReadable([]string{s.path("buffers")}, ""), func(b ring.FileStatus) bool {
			return b.InUse() && syscall.Kill(b.Info.PID, syscall.SIGKILL) == nil
		})
	})
}

func TestNormalStopOfExecIsNoWarning(t *testing.T) {
	s := newScene(t)
	s.startServer()
	s.startCollector()
	p := s.program(harness.Program(t, "collector"), "exec", "--", "sh", "-c", "echo serving; exec sleep 600")
	s.await(1, "serving")
	p.Signal(syscall.SIGTERM)
	p.Wait()
	if got := p.Stderr(); !strings.Contains(got, "collector: SIGTERM") || strings.Contains(got, "WARN") {
		t.Errorf("got %q, want a note without a level", got)
	}
}

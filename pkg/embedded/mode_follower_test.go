//go:build unix

package embedded

import (
	"io"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestKilledRelayCountsAgainstItsJobOnly(t *testing.T) {
	needsRelay(t)
	needs.Sockets(t)
	for victim, name := range []string{"leader", "standby"} {
		t.Run(name, func(t *testing.T) {
			cfg := testConfig(t.TempDir())
			cfg.Share, cfg.ConsoleErr = true, io.Discard
			jobs := []*Master{start(t, cfg), start(t, cfg), start(t, cfg)}
			cmd := jobs[victim].Command(t.Context(), "w1", "sh", "-c", "echo one; exec cat")
			input, err := cmd.StdinPipe()
			testutil.Must(t, err)
			testutil.Must(t, cmd.Start())
			logged := func(msg string) {
				eventually(t, cfg.Dir, func(all []entry) bool { return count(all, func(e entry) bool { return e.Msg == msg }) == 1 })
			}
			logged("one")
			testutil.Must(t, syscall.Kill(jobs[victim].mode().listJobBuffers()[0].Info.PID, syscall.SIGKILL))
			logged(wire.MsgOutputMissing)
			testutil.Must(t, input.Close())
			_ = cmd.Wait()
			for i, m := range jobs { // each takes over from the one before
				testutil.Must(t, m.Close(testutil.Context(t)))
				if v := m.Stats().Collector.SinceStart; v.Complete() == (i == victim) || i == victim && v.Count(verdict.RelayKilled) != 1 {
					t.Errorf("job %d: %v, want only job %v incomplete, with 1 killed relay", i, v, victim)
				}
			}
		})
	}
}

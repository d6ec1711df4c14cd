package faults

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// Two FUSE mounts of one directory do not share locks, like two machines on NFS with nolock.
func TestLogDirectoryWithPerMountLocks(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	share, here, there := t.TempDir(), t.TempDir(), t.TempDir()
	for _, mount := range []string{here, there} {
		if out, err := exec.Command("bindfs", "--no-allow-other", share, mount).CombinedOutput(); err != nil {
			t.Skipf("needs bindfs and FUSE: %v: %s", err, out)
		}
		t.Cleanup(func() { _ = exec.Command("fusermount", "-uz", mount).Run() })
	}
	host, _ := os.Hostname()
	r := harness.External(t, harness.CollectorSpec{Dir: here})
	w := r.Worker("w1", harness.SteadyLoad)
	w.Log(500)
	r.WaitWritten(w)
	second := harness.LaunchMaster(t, harness.MasterSpec{Dir: there}, harness.WithName("second"))
	if second.ReadyOrExited() || second.Wait() == 0 || !strings.Contains(second.Stderr(), "on host "+host) {
		t.Fatalf("the second does not refuse, naming the first's host:\n%s", second.Stderr())
	}

	// Frozen for longer than its lease, the first loses the directory, and writes nothing more.
	r.Collector.Pause()
	third := harness.StartMaster(t, harness.MasterSpec{Dir: there}, harness.WithName("third"))
	w.Log(500)
	r.Collector.Continue()
	harness.Until(t, "the first to notice", func() bool { return strings.Contains(r.Collector.Stats().Stalled, "taken over") })
	if text, err := os.ReadFile(share + "/app.jsonl"); strings.Count(string(text), `,"worker":"w1"`) != int(w.Stats().Logged)/2 {
		t.Error("the first has gone on writing", err)
	}
	r.Collector.Kill()
	third.Stop()
	r.Collector.Restart()
	r.Finish(w)
	r.Check()
}

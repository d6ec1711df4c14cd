package faults

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The disk of the log and of the buffers fills up while workers gather, and one of them is killed then.
func TestDiskFullWhileGathering(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	disk := tmpfs(t, 16<<20)
	r := harness.Embedded(t, harness.MasterSpec{Dir: filepath.Join(disk.Dir, "logs")})
	var workers []*harness.Worker
	for _, name := range []string{"w1", "w2", "w3"} {
		workers = append(workers, startSteadyWorker(r, name, r.Env(name)))
	}
	for _, w := range workers {
		awaitGathering(r, w)
	}
	// What the victim logged on the full disk could stay in its memory, and the kill would lose that with or without gathering.
	victim := workers[0]
	awaitGathering(r, victim)
	victim.Pause()
	fill(t, disk.Dir)
	harness.Until(t, "several commits to fail", func() bool { return r.Collector.Stats().Failures >= 3 })
	for _, b := range ring.ListReadable([]string{r.Buffers}, "") {
		released := b.Stats.Admitted - b.Stats.Pending
		if written := len(r.Lines(`"run":"` + b.Info.Identity.Run + `","seq":`)); uint64(written) < released {
			t.Errorf("%s has released %d records, and the file has %d", b.Info.Identity.Worker, released, written)
		}
	}
	victim.Kill()
	testutil.Must(t, os.Remove(filepath.Join(disk.Dir, "filler")))
	awaitGathering(r, workers[1])
	r.Finish(workers[1:]...)
	r.WaitDrained()
	r.Check()
}

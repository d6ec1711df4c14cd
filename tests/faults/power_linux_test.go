package faults

import (
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

var seed = flag.Uint64("seed", 6, "decides when the power is cut")

func powerDisk(t *testing.T) *harness.PowerDisk {
	t.Helper()
	if err := harness.CanCutPower(); err != nil {
		t.Skip(err)
	}
	return harness.NewPowerDisk(t, 96<<20)
}

// powerRig has its log directory on a disk whose power can be cut; small generations and compression, so that cuts hit rotations.
func powerRig(t *testing.T, delivery string, disk *harness.PowerDisk, fsync string) *harness.Rig {
	t.Helper()
	dir := filepath.Join(disk.Dir, "logs")
	handlers, _ := harness.Logs(dir)
	handlers[0] += "?rotate=300KiB&keep=100000&compress=gzip"
	handlers[1] += "?rotate=200KiB&keep=100000"
	return harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Handlers: handlers, FSync: fsync})
}

// powerRounds cuts the power under the collector so many times, each at a moment within the load that the seed decides.
func powerRounds(t *testing.T, disk *harness.PowerDisk, r *harness.Rig, rounds int) {
	t.Helper()
	t.Logf("seed %d", *seed)
	random := rand.New(rand.NewPCG(*seed, 6))
	w1, w2 := r.Worker("w1", harness.Steady), r.Worker("w2", harness.Steady)
	for i := range rounds {
		w1.BeginLog(1500)
		w2.BeginLog(1500)
		// A ledger line has about twenty bytes.
		share, before := int64(random.Float64()*0.9*20*3000), r.Logged()
		harness.Until(t, "the workers to log", func() bool { return r.Logged()-before >= share })
		linger := time.Duration(random.IntN(30)) * time.Millisecond
		if i%2 == 0 {
			// The collector lives on for a moment over a disk that keeps nothing any more: what it acknowledged now would be lost.
			disk.CutUnder(r.Collector.Process)
			time.Sleep(linger)
		} else {
			r.Collector.Signal(syscall.SIGKILL) // without waiting, so that the cut can fall into an fsync
			disk.Cut()
		}
		r.Collector.Kill()
		disk.Restore()
		r.Collector.Restart()
		w1.WaitLogged()
		w2.WaitLogged()
	}
	r.Finish(w1, w2)
}

// The power of the log directory's disk is cut, FSYNC=always. A worker sends again what was not acknowledged and forgets
// what was; so when at the end nothing is missing, no acknowledged record was ever lost. A stream frees the room of what
// is forced to the disk, and nothing else.
func TestPowerCutUnderLoad(t *testing.T) { harness.InTurn(t, powerCut) }

func powerCut(t *testing.T, delivery string) {
	disk := powerDisk(t)
	r := powerRig(t, delivery, disk, "always")
	powerRounds(t, disk, r, long.Or(3, 100))
	r.Check()
}

// FSYNC=1s does not promise to keep what it acknowledged: what is lost is counted exactly, and told in the log;
// nothing is duplicated, out of order or torn. A stream still has what was lost, since it keeps all that is not forced to the disk of
// the log, and nothing is lost.
func TestPowerCutLossIsReported(t *testing.T) { harness.InTurn(t, powerCutLossIsReported) }

func powerCutLossIsReported(t *testing.T, delivery string) {
	disk := powerDisk(t)
	r := powerRig(t, delivery, disk, "1s")
	powerRounds(t, disk, r, 3)
	if delivery == "stream" {
		r.Check()
		return
	}
	r.CheckLossIsTold()
}

// The power of a whole machine is cut: master, workers and their buffers are on the disk and die with it, FSYNC=always. What Flush had
// returned for is there, in the log or in the stream; what was only in a buffer may be gone with it.
func TestPowerCutOfWholeMachine(t *testing.T) { harness.InTurn(t, powerCutMachine) }

func powerCutMachine(t *testing.T, delivery string) {
	disk := powerDisk(t)
	flushed := t.TempDir()
	group := harness.NewGroup(t)
	r := harness.Embedded(t, harness.MasterSpec{Dir: filepath.Join(disk.Dir, "logs"), FSync: "always", Delivery: delivery}, harness.In(group))
	for range 2 {
		w := harness.StartWorker(t, "w1", harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Payload: 60}, r.Env("w1", "LOGBRAID_BUFFER=1MiB"), harness.In(group))
		w.Log(500)
		w.Flush()
		snapshot(t, r.Ledgers, flushed)
		w.Log(500) // no flush
		group.Kill()
		disk.Cut()
		r.Master.Kill() // reaps them
		w.Kill()
		disk.Restore()
		group = harness.NewGroup(t)
		r.Master.Join(group)
		r.Master.Restart()
	}
	r.Drained()
	r.Master.Stop()
	for _, d := range r.Logs {
		d.LossTold = true
		harness.CheckBut(t, flushed, d, checker.Unknown) // what was logged after the flush is not in these ledgers
		harness.CheckBut(t, r.Ledgers, d, checker.Lost)
	}
}

// snapshot copies the ledgers that it has not copied before.
func snapshot(t *testing.T, from, to string) {
	t.Helper()
	entries, err := os.ReadDir(from)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if _, err := os.Stat(filepath.Join(to, e.Name())); err == nil || !strings.HasSuffix(e.Name(), ".ledger") {
			continue // of a worker that is dead already
		}
		b, err := os.ReadFile(filepath.Join(from, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(to, e.Name()), b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

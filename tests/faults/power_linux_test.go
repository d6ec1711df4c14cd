package faults

import (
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
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func powerDisk(t *testing.T) *harness.PowerDisk {
	t.Helper()
	if err := harness.CanCutPower(); err != nil {
		t.Skip(err)
	}
	return harness.NewPowerDisk(t, 96<<20)
}

// powerRig returns a rig whose log directory is on disk. It uses small generations and compression, so that cuts hit
// rotations.
func powerRig(t *testing.T, delivery string, disk *harness.PowerDisk, fsync string) *harness.Rig {
	t.Helper()
	dir := filepath.Join(disk.Dir, "logs")
	handlers, _ := harness.Logs(dir)
	handlers[0] += "?rotate=300KiB&keep=100000&compress=gzip"
	handlers[1] += "?rotate=200KiB&keep=100000"
	return harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Handlers: handlers, FSync: fsync})
}

// powerRounds cuts the power of the collector's disk in each round, at a point in the load that the seed selects.
func powerRounds(t *testing.T, disk *harness.PowerDisk, r *harness.Rig, rounds int) {
	t.Helper()
	t.Logf("seed %d", *seed)
	random := rand.New(rand.NewPCG(*seed, 6))
	w1, w2 := r.Worker("w1", harness.SteadyLoad), r.Worker("w2", harness.SteadyLoad)
	for i := range rounds {
		w1.BeginLog(1500)
		w2.BeginLog(1500)
		// A ledger line has about twenty bytes.
		share, before := int64(random.Float64()*0.9*20*3000), r.LedgerBytes()
		harness.Until(t, "the workers to log", func() bool { return r.LedgerBytes()-before >= share })
		linger := time.Duration(random.IntN(30)) * time.Millisecond
		if i%2 == 0 {
			// The collector briefly keeps running on a dead disk. Anything that it acknowledged now would be lost.
			disk.CutWhilePaused(r.Collector.Process)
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

// The log directory's disk loses power, with FSYNC=always. A worker resends unacknowledged records and discards acknowledged
// ones, so a complete log proves that no acknowledged record was lost. A stream may purge only records that the collector
// has fsynced.
func TestPowerCutUnderLoad(t *testing.T) { harness.EachDeliverySerial(t, powerCut) }

func powerCut(t *testing.T, delivery string) {
	disk := powerDisk(t)
	r := powerRig(t, delivery, disk, "always")
	powerRounds(t, disk, r, long.Or(3, 100))
	r.Check()
}

// FSYNC=1s may lose acknowledged records. The log must report the exact number lost, and nothing may be duplicated, out of
// order or torn. In stream delivery nothing is lost, since the stream keeps every record until the collector has fsynced it.
func TestPowerCutLossIsReported(t *testing.T) {
	long.Costly(t)
	harness.EachDeliverySerial(t, powerCutLossIsReported)
}

func powerCutLossIsReported(t *testing.T, delivery string) {
	disk := powerDisk(t)
	r := powerRig(t, delivery, disk, "1s")
	powerRounds(t, disk, r, 3)
	if delivery == "stream" {
		r.Check()
		return
	}
	r.CheckLossIsReported()
}

// A whole machine loses power, with FSYNC=always: the master and its workers die, and their buffers are on the same disk.
// Records for which Flush had returned survive, in the log or in the stream. Records that were only in a buffer may be lost.
func TestPowerCutOfWholeMachine(t *testing.T) { harness.EachDeliverySerial(t, powerCutMachine) }

func powerCutMachine(t *testing.T, delivery string) {
	disk := powerDisk(t)
	flushed := t.TempDir()
	group := harness.NewGroup(t)
	r := harness.Embedded(t, harness.MasterSpec{Dir: filepath.Join(disk.Dir, "logs"), FSync: "always", Delivery: delivery}, harness.InGroup(group))
	for range 2 {
		w := harness.StartWorker(t, "w1", harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Payload: 60}, r.Env("w1", "LOGBRAID_BUFFER=1MiB"), harness.InGroup(group))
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
	r.WaitDrained()
	r.Master.Stop()
	for _, d := range r.Logs {
		d.AllowReportedLoss = true
		harness.CheckExcept(t, flushed, d, checker.Unknown) // what was logged after the flush is not in these ledgers
		harness.CheckExcept(t, r.Ledgers, d, checker.Lost)
	}
}

// snapshot copies the ledgers that it has not copied before.
func snapshot(t *testing.T, from, to string) {
	t.Helper()
	entries, err := os.ReadDir(from)
	testutil.Must(t, err)
	for _, e := range entries {
		if _, err := os.Stat(filepath.Join(to, e.Name())); err == nil || !strings.HasSuffix(e.Name(), ".ledger") {
			continue // belongs to a worker of an earlier round
		}
		b, err := os.ReadFile(filepath.Join(from, e.Name()))
		testutil.Must(t, err)
		testutil.Must(t, os.WriteFile(filepath.Join(to, e.Name()), b, 0o644))
	}
}

package faults

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each fsync takes 100 ms, with FSYNC=always. Backpressure blocks the workers, so the resident memory of collector, server
// and worker stays bounded however much is logged. In stream delivery only the collector waits, and its read-ahead is
// bounded too.
func TestSlowDisk(t *testing.T) {
	long.Costly(t)
	if err := harness.CanTrace(); err != nil {
		t.Skip(err)
	}
	harness.EachDelivery(t, slowDisk)
}

func slowDisk(t *testing.T, delivery string) {
	each := 200                                          // records per worker, of 15 KiB each: 12 MB in total
	queue := 4 << 20                                     // limit on the bytes in the collector's queue
	bounded := []string{"collector", "server", "worker"} // processes whose memory must not grow
	if delivery == "stream" {
		// The server caches recently stored messages for a while. The collector's memory is its queue plus incoming data,
		// doubled by the garbage collector; showing that bound would take hundreds of megabytes.
		each, queue, bounded = 300, 25<<20, []string{"worker"}
	}
	dir := t.TempDir()
	handlers, logs := harness.Logs(dir)
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Handlers: handlers[:1], FSync: "always"},
		harness.Traced(harness.TraceSpec{Dirs: []string{dir}, Calls: []string{"fsync", "fdatasync"}, At: 1, Fault: harness.Delay, Delay: 100, Always: true}),
		harness.Env("GOMEMLIMIT=2GiB")) // never reached, but any limit turns off the collector's heap ballast
	r.Logs = logs[:1]
	var workers []*harness.Worker
	for _, name := range []string{"w1", "w2", "w3", "w4"} {
		workers = append(workers, r.Worker(name, harness.WorkerSpec{Payload: 12 << 10}, "LOGBRAID_BUFFER=1MiB"))
	}
	log := func(n int) {
		for _, w := range workers {
			w.BeginLog(n)
		}
	}
	log(50) // warm up before the baseline is measured
	for _, w := range workers {
		w.WaitLogged()
		r.WaitWritten(w)
	}
	parts := map[string]int{"collector": r.Collector.PID, "server": r.Server.Pid(), "worker": workers[0].Pid()}
	before, most := map[string]int64{}, map[string]int64{}
	resident := func(into map[string]int64) {
		for name, pid := range parts {
			n, err := harness.ResidentBytes(pid)
			testutil.Must(t, err)
			into[name] = max(into[name], n)
		}
	}
	resident(before)
	log(each)
	queued := 0
	harness.Until(t, "the records to be written", func() bool {
		now := r.Collector.Stats()
		queued = max(queued, now.QueuedBytes)
		resident(most)
		return now.Written >= uint64(len(workers)*(50+each))
	})
	for _, w := range workers {
		w.WaitLogged()
	}
	for name := range parts {
		grown := most[name] - before[name]
		t.Logf("%s: %d MiB, %d more", name, before[name]>>20, grown>>20)
		if bound := map[bool]int64{false: 10 << 20, true: 40 << 20}[harness.Race]; grown > bound && slices.Contains(bounded, name) {
			t.Errorf("the %s grew by %d bytes", name, grown)
		}
	}
	if queued > queue {
		t.Errorf("%d bytes in the collector's queue", queued)
	}
	r.Finish(workers...)
	r.Check()
}

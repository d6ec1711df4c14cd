package faults

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// Each fsync takes 100 ms, with FSYNC=always. Backpressure blocks the workers, so the live heap of collector, server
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
	// The workers' buffers allow 4 MiB in flight, which a process may hold in several copies.
	const maxGrowth = 20 << 20

	each := 500                                          // records per worker, of 15 KiB each: 30 MB in total
	queue := 4 << 20                                     // limit on the bytes in the collector's queue
	bounded := []string{"collector", "server", "worker"} // processes whose memory must not grow
	if delivery == "stream" {
		// The server caches recently stored messages for a while. The collector's memory is its queue plus incoming data;
		// showing that bound would take far more records.
		each = 300
		queue = 25 << 20
		bounded = []string{"worker"}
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
	parts := map[string]*harness.Process{"collector": r.Collector.Process, "server": r.Server.Process, "worker": workers[0].Process}
	before, most := map[string]int64{}, map[string]int64{}
	measure := func(into map[string]int64) {
		for _, name := range bounded {
			into[name] = max(into[name], parts[name].LiveHeap())
		}
	}
	measure(before)
	log(each)
	queued := 0
	for _, part := range []int{each / 4, each / 2, each * 3 / 4, each} { // all at once would come close to the hang timeout
		harness.Until(t, "the records to be written", func() bool {
			now := r.Collector.Stats()
			queued = max(queued, now.QueuedBytes)
			measure(most)
			return now.Written >= uint64(len(workers)*(50+part))
		})
	}
	for _, w := range workers {
		w.WaitLogged()
	}
	for _, name := range bounded {
		grown := most[name] - before[name]
		t.Logf("%s: %d KiB, %d more", name, before[name]>>10, grown>>10)
		if grown > maxGrowth {
			t.Errorf("the %s grew by %d bytes", name, grown)
		}
	}
	if queued > queue {
		t.Errorf("%d bytes in the collector's queue", queued)
	}
	r.Finish(workers...)
	r.Check()
}

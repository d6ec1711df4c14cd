//go:build unix

package faults

import (
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// One publisher floods the collector from sixteen goroutines, with a large buffer. Three others with a backlog must keep a
// fair share of the writes while they deliver it.
//
// The measure uses the order of the log, not a clock: a worker's share of the lines between its first and last record. The
// ideal is a quarter. CPU scheduling lowers that, and can starve one process for a while, so the test uses the median of the
// three. Without fairness each would get a twentieth. TestQueueTakeKeepsOrderAndByteLimit shows that the queue starves no
// single worker.
//
// In direct delivery the collector serves the publishers round-robin. In stream delivery the server in effect does, since
// each publisher has one batch in flight and the log follows the order of the stream.
func TestFloodingPublisherDoesNotStarveOthers(t *testing.T) {
	long.Costly(t)
	harness.EachDeliverySerial(t, flood) // not in parallel: other tests would compete for the CPUs
}

func flood(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	blocked := r.Collector.Process // paused while the buffers fill
	if delivery == "stream" {
		blocked = r.Server.Process
	}
	flood := r.Worker("flood", harness.WorkerSpec{Payload: 200, Goroutines: 16}, "LOGBRAID_BUFFER=64MiB")
	others := []*harness.Worker{r.Worker("w1", harness.WorkerSpec{Payload: 200}), r.Worker("w2", harness.WorkerSpec{Payload: 200}), r.Worker("w3", harness.WorkerSpec{Payload: 200})}
	each := 4000
	if harness.Race {
		each = 1500
	}
	blocked.Pause()
	flood.Log(each * 3 / 4) // by each of its goroutines: 48,000 records, some 25 MB
	for _, w := range others {
		w.Log(each)
	}
	blocked.Continue()
	r.Finish(append(others, flood)...)
	r.Check()

	text := testutil.ReadFile(t, r.Logs[0].Path)
	var order []string // the worker of each line
	for line := range strings.Lines(text) {
		_, tail, _ := strings.Cut(line, `,"worker":"`)
		worker, _, _ := strings.Cut(tail, `"`)
		order = append(order, worker)
	}
	var shares []float64
	for _, w := range others {
		first, last := -1, 0
		for i, worker := range order {
			if worker == w.Name {
				if first < 0 {
					first = i
				}
				last = i
			}
		}
		share := float64(each) / float64(last-first+1)
		t.Logf("%s: %.0f %% of %d lines", w.Name, 100*share, last-first+1)
		shares = append(shares, share)
	}
	slices.Sort(shares)
	if median := shares[len(shares)/2]; median < 0.25/2 {
		t.Errorf("of what was written while they delivered their own, the workers got shares of %.3f; the one in the middle is too small", shares)
	}
}

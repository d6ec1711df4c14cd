//go:build unix

package faults

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// One publisher floods, from sixteen goroutines and with a large buffer. Three others with much to deliver keep at least
// their fair share of what is written while they deliver it.
//
// The log itself says what was written when, so no clock decides: between a worker's first record and its last, how much of the
// lines is its own. By right that is a quarter; that processors are given to one process and then to another costs some of it, and
// one of them alone may get none for a while, so the three are judged by the one in the middle. Were the flood served as it comes, it would
// be a twentieth for each. That one alone is not passed over follows from the queue's order (TestQueueTakesInOrderWithinBounds).
//
// In direct delivery it is the collector that takes from each in turn; in stream delivery the server does, since each has one batch
// on its way, and the log is in the order of the stream.
func TestOnePublisherFloods(t *testing.T) { harness.InTurn(t, flood) } // the processors are to be shared by the workers alone

func flood(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	blocked := r.Collector.Process // while all that is to be delivered gathers in the buffers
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

	text, err := os.ReadFile(r.Logs[0].Path)
	if err != nil {
		t.Fatal(err)
	}
	var order []string // whose the lines are
	for line := range strings.Lines(string(text)) {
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

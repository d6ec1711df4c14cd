package sim

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// newGatherers makes the collector call as a master's does, and returns workers that may gather.
func (w *world) newGatherers(n int) (workers []*worker) {
	w.reconfigure(func(c *collector.Config) { private.Of(c).DrainNow = func() {} })
	address := layout.StatePath(w.socket.dir, "address")
	testutil.Must(w, os.WriteFile(address+".lock", nil, 0o600))
	for range n {
		workers = append(workers, w.newWorker(func(c *publisher.Config) {
			c.NATS.URLFile = address
			c.BufferDir = layout.StatePath(w.socket.dir, layout.BufferDir)
			c.Buffer = 1 << 20
		}))
	}
	return workers
}

// logSteadily has each worker log 100 records/s, and reports the most records that any of them has held.
func logSteadily(d time.Duration, workers ...*worker) (most uint64) {
	for range d / (10 * time.Millisecond) {
		for _, k := range workers {
			most = max(most, k.log(1).Stats().Buffered)
			time.Sleep(10 * time.Millisecond / time.Duration(len(workers)))
		}
	}
	return most
}

func TestSteadyWorkerGathersUntilAnotherLogs(t *testing.T) {
	simulate(t, "direct", "", func(w *world) {
		workers := w.newGatherers(2)
		steady, rare := workers[0], workers[1]
		if most := logSteadily(2*time.Second, steady); most < 9 || most > 11 {
			w.Errorf("the worker has held up to %d records, want those of 100 ms", most)
		}
		for name, act := range map[string]func(){
			"another's record": func() { rare.log(1) },
			"a warning":        func() { steady.Logger("sim").Warn("slow") },
		} {
			for steady.Stats().Buffered != 3 {
				logSteadily(10*time.Millisecond, steady)
			}
			if took := steady.timeToDeliver(act); took != 0 {
				w.Errorf("after %s, the gathered records took %v, want no delay", name, took)
			}
		}
	})
}

// A call repeats an acknowledgement. Whatever fails, no worker may release a record that the file lacks.
func TestGatheringUnderRandomFaults(t *testing.T) {
	for seed := range long.Or(uint64(4), 200) {
		seed += uint64(*firstSeed)
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			simulate(t, "direct", "", func(w *world) {
				trial := &trial{world: w, rand: rand.New(rand.NewPCG(seed, 0))}
				workers := w.newGatherers(3)
				for range 8 {
					logSteadily(time.Second+trial.randomDuration(time.Second), workers...)
					trial.failWhileGathering(workers)
					w.checkReleased(workers)
				}
				w.flush(workers...)
				if missing := w.missingRecords(); len(missing) > 0 {
					w.Error("these records are missing:", missing)
				}
			})
		})
	}
}

func (t *trial) failWhileGathering(workers []*worker) {
	d := t.randomDuration(300 * time.Millisecond)
	switch t.rand.IntN(6) {
	case 0, 1, 2:
		t.trace("the disk is full for", d)
		t.disk.full.Store(true)
		workers[0].Logger("sim").Warn("slow")
		logSteadily(d, workers...)
		t.checkReleased(workers)
		t.disk.full.Store(false)
	case 3:
		i := t.rand.IntN(len(t.links))
		t.trace("link", i, "is cut for", d)
		t.links[i].cut(d)
	case 4:
		t.stopCollector()
		logSteadily(d, workers...)
		t.startCollector()
	case 5:
		t.restartServer(d, false)
	}
}

// checkReleased checks that the collector has committed each record that a worker has released.
func (w *world) checkReleased(workers []*worker) {
	synctest.Wait()
	committed := map[string]uint64{}
	for _, r := range w.collector.Stats().Runs {
		committed[r.Run] = r.Logged
	}
	for _, k := range workers {
		if acked := k.Stats().Acked; acked > committed[k.run()] {
			w.Fatalf("%s has released %d records, and %d are committed", k.Identity().Worker, acked, committed[k.run()])
		}
	}
}

package sim

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// newGatherers makes the collector call as a master's does, and returns workers that may gather.
func (w *world) newGatherers(n int, change ...func(*publisher.Config)) (workers []*worker) {
	w.reconfigure(func(c *collector.Config) { private.Of(c).DrainNow = func() {} })
	address := layout.StatePath(w.socket.dir, "address")
	testutil.Must(w, os.WriteFile(address+".lock", nil, 0o600))
	for range n {
		workers = append(workers, w.newWorker(func(c *publisher.Config) {
			c.NATS.URLFile = address
			c.BufferDir = layout.StatePath(w.socket.dir, layout.BufferDir)
			c.Buffer = 1 << 20
			for _, apply := range change {
				apply(c)
			}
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
			"EndGathering":     private.Of(steady.Publisher).EndGathering,
			"64 KiB":           func() { steady.log(1, slog.String("padding", strings.Repeat("x", 64<<10))) },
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

// Python's flush ends here.
func TestAwaitGatheredWaitsOnceInAnOutage(t *testing.T) {
	simulate(t, "direct", "", func(w *world) {
		k := w.newGatherers(1)[0]
		logSteadily(2*time.Second+50*time.Millisecond, k)
		k.log(1)
		private.Of(k.Publisher).AwaitGathered()
		if n := k.Stats().Buffered; n > 0 {
			w.Errorf("%d records are not acknowledged", n)
		}
		logSteadily(time.Second, k)
		w.disk.full.Store(true)
		began := time.Now()
		for range 10 {
			private.Of(k.log(1).Publisher).AwaitGathered()
		}
		if took := time.Since(began); took != 100*time.Millisecond {
			w.Errorf("ten calls on a full disk took %v, want 100 ms", took)
		}
	})
}

// countMessages returns how many messages the clients send to the server during act.
func (w *world) countMessages(act func()) int64 {
	before := testutil.Value(w.server.Load().Varz(nil)).InMsgs
	act()
	return testutil.Value(w.server.Load().Varz(nil)).InMsgs - before
}

// A master's own records are never gathered, and each of them has the workers called.
func TestGatheringBesideABusyMasterCostsNoMoreMessages(t *testing.T) {
	var messages [2]int64
	for i, batchWait := range []time.Duration{0, defaultBatchWait} {
		simulate(t, "direct", "", func(w *world) {
			workers := w.newGatherers(4, withBatchWait(batchWait))
			master := w.newWorker()
			messages[i] = w.countMessages(func() {
				for n := range 1500 {
					master.log(1)
					if n%5 < len(workers) { // 40 records/s each
						workers[n%5].log(1)
					}
					time.Sleep(5 * time.Millisecond)
				}
			})
		})
	}
	if got, without := messages[0], messages[1]; got > without*11/10 {
		t.Errorf("got %d messages, and %d without gathering", got, without)
	}
}

func TestWarningCostsOneCall(t *testing.T) {
	simulate(t, "direct", "", func(w *world) {
		workers := w.newGatherers(4)
		logSteadily(2*time.Second, workers...)
		const warnings = 10
		got := w.countMessages(func() {
			for range warnings {
				workers[0].Logger("sim").Warn("slow")
				logSteadily(50*time.Millisecond, workers...)
			}
		})
		// Each worker has a batch and an acknowledgement, and all but the first a call. One more round may have been due.
		if limit := int64((warnings + 1) * (3*len(workers) - 1)); got > limit {
			w.Errorf("got %d messages for %d warnings, want at most %d", got, warnings, limit)
		}
	})
}

func withBatchWait(wait time.Duration) func(*publisher.Config) {
	return func(c *publisher.Config) { c.BatchWait = wait }
}

// The rule is in package gather. This shows that a worker finds the facts for it.
func TestWorkerGathersOnlyWhereItIsSafe(t *testing.T) {
	inProcessOf := func(pid int) func(*publisher.Config) {
		return func(c *publisher.Config) {
			fromEnv := testutil.Value(publisher.ConfigFromEnv([]string{destination.MasterPIDVariable + "=" + strconv.Itoa(pid)}))
			*private.Of(c) = *private.Of(&fromEnv)
		}
	}
	for name, c := range map[string]struct {
		change func(*publisher.Config)
		want   bool
	}{
		"a master's child":         {inProcessOf(os.Getppid()), true},
		"the master's own process": {inProcessOf(os.Getpid()), false},
		"BATCH_WAIT=5ms":           {withBatchWait(defaultBatchWait), false},
		"no master":                {func(c *publisher.Config) { c.NATS.URLFile = "" }, false},
		"a directory of its own":   {func(c *publisher.Config) { c.BufferDir = t.TempDir() }, false},
		"a small buffer":           {func(c *publisher.Config) { c.Buffer = 64 << 10 }, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "direct", "", func(w *world) {
				if most := logSteadily(2*time.Second, w.newGatherers(1, c.change)...); most > 5 != c.want {
					w.Errorf("the worker has held up to %d records, want gathering: %v", most, c.want)
				}
			})
		})
	}
}

// countLate returns how many records of the log are more than 10 ms older than one before them.
func (w *world) countLate() (late int) {
	var newest time.Time
	for line := range strings.Lines(testutil.ReadFile(w, filepath.Join(w.socket.dir, layout.DefaultLog))) {
		var r struct{ Time time.Time }
		testutil.Must(w, json.Unmarshal([]byte(line), &r))
		if r.Time.After(newest) {
			newest = r.Time
		} else if newest.Sub(r.Time) > 10*time.Millisecond {
			late++
		}
	}
	return late
}

func TestLongBatchWaitIsCalledToo(t *testing.T) {
	for _, wait := range []time.Duration{50 * time.Millisecond, 100 * time.Millisecond, longBatchWait} {
		for _, fsync := range []string{"never", "100ms"} { // by default, nothing would be gathered with the second
			simulate(t, "direct", "", func(w *world) {
				workers := w.newGatherers(4, withBatchWait(wait))
				w.reconfigure(func(c *collector.Config) {
					private.Of(c).DrainNow = func() {}
					c.FSync = fsync
				})
				if most, want := logSteadily(3*time.Second, workers...), uint64(wait/(10*time.Millisecond)); most < want-1 || most > want+1 {
					w.Errorf("BatchWait %v, FSync %s: a worker has held up to %d records, want %d", wait, fsync, most, want)
				}
				if took := workers[0].timeToDeliver(func() { workers[0].Logger("sim").Warn("slow") }); took > defaultBatchWait {
					w.Errorf("BatchWait %v, FSync %s: a warning took %v", wait, fsync, took)
				}
				for range 30 { // too few to gather
					workers[0].log(1)
					time.Sleep(wait / 4)
					workers[1].log(1)
					time.Sleep(wait / 2)
				}
				w.flush(workers...)
				if late := w.countLate(); late > 0 {
					w.Errorf("BatchWait %v, FSync %s: %d records are out of order", wait, fsync, late)
				}
			})
		}
	}
}

// So it is with an older master, and in stream delivery.
func TestLongBatchWaitHoldsIfTheCollectorDoesNotCall(t *testing.T) {
	simulate(t, "direct", "", func(w *world) {
		k := w.newGatherers(1, withBatchWait(100*time.Millisecond))[0]
		logSteadily(2*time.Second, k)
		w.reconfigure(nil)
		logSteadily(2*time.Second, k)
		if most := logSteadily(time.Second, k); most < 9 || most > 11 {
			w.Errorf("the worker has held up to %d records, want those of 100 ms", most)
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
				workers := w.newGatherers(3, withBatchWait([]time.Duration{0, 0, longBatchWait}[seed%3]))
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

package sim

import (
	"cmp"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	defaultBatchWait = 5 * time.Millisecond
	longBatchWait    = 250 * time.Millisecond
)

// newBusyWorker returns a worker that has just sent a message, and has logged another record since.
func (w *world) newBusyWorker(batchWait time.Duration) *worker {
	k := w.newWorker(func(c *publisher.Config) { c.BatchWait = batchWait })
	w.flush(k.log(1))
	time.Sleep(time.Second)
	k.log(1)
	synctest.Wait()
	return k.log(1)
}

// timeToDeliver runs act, and returns how long it takes from now until the worker's buffer is empty, or a second at most.
func (k *worker) timeToDeliver(act func()) time.Duration {
	began := time.Now()
	act()
	synctest.Wait()
	for k.Stats().Buffered > 0 && time.Since(began) < time.Second {
		time.Sleep(time.Millisecond)
		synctest.Wait()
	}
	return time.Since(began)
}

func TestBatchWaitDelaysOnlyABusyWorker(t *testing.T) {
	for _, delivery := range []string{"direct", "stream"} {
		simulate(t, delivery, "", func(w *world) {
			for _, setting := range []time.Duration{0, defaultBatchWait, 100 * time.Millisecond, longBatchWait} {
				wait := cmp.Or(setting, defaultBatchWait)
				k := w.newBusyWorker(setting)
				if took := k.timeToDeliver(func() { k.Logger("sim").Warn("slow") }); took != wait {
					w.Errorf("%s, BatchWait %v: an info and a warning took %v, want %v", delivery, setting, took, wait)
				}
				time.Sleep(wait)
				if took := k.timeToDeliver(func() { k.log(1) }); took != 0 {
					w.Errorf("%s, BatchWait %v: a record after a pause took %v, want no delay", delivery, setting, took)
				}
			}
		})
	}
}

func TestBatchWaitEndsEarly(t *testing.T) {
	padding := slog.String("padding", strings.Repeat("x", 35<<10)) // two fill over half of the buffer
	for name, act := range map[string]func(*world, *worker){
		"error":          func(_ *world, k *worker) { k.Logger("sim").Error("failed") },
		"filling buffer": func(_ *world, k *worker) { k.log(2, padding) },
		"Flush":          func(w *world, k *worker) { testutil.Must(w, k.Flush(w.Context())) },
		"Close":          (*world).close,
		"task query": func(w *world, _ *worker) {
			go func() { _, _ = w.collector.Tasks(w.Context(), 10) }() // it goes on waiting for further answers
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "direct", "", func(w *world) {
				for _, after := range []time.Duration{0, longBatchWait / 2} {
					k := w.newBusyWorker(longBatchWait)
					time.Sleep(after)
					if n := k.Stats().Buffered; n != 1 {
						w.Fatalf("%v into the wait: got %d buffered records, want 1", after, n)
					}
					limit := max(0, defaultBatchWait-after)
					if took := k.timeToDeliver(func() { act(w, k) }); took > limit {
						w.Errorf("%v into the wait: delivery took %v, want at most %v", after, took, limit)
					}
				}
			})
		})
	}
}

package memory

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

const (
	usualGCPercent = 100
	minGCPercent   = 20
	// maxHeadroom is the garbage, in bytes, beyond which rarer collections are not worth the memory.
	maxHeadroom = ballastSize + 16<<20
)

// TaperHeadroom lets a small heap double between garbage collections as usual, but a large one grow only by maxHeadroom or a
// fifth, whichever is more. So a scan in a collector does not cost twice its size. It does nothing if GOGC has changed the
// default. Like FitInto, it is for commands.
func TaperHeadroom() (restore func()) {
	if readMetric("/gc/gogc:percent") != usualGCPercent {
		return func() {}
	}
	t := &taper{}
	t.adjust()
	return t.stop
}

type taper struct {
	mu      sync.Mutex
	stopped bool
}

// adjust sets the headroom for the live heap, and runs again after the next collection.
func (t *taper) adjust() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		return
	}
	percent := 100 * maxHeadroom / max(maxHeadroom, readMetric("/gc/heap/live:bytes"))
	debug.SetGCPercent(max(minGCPercent, int(percent)))
	garbage := new(*byte) // an object without pointers could share its allocation with a live one
	runtime.AddCleanup(garbage, (*taper).adjust, t)
}

func (t *taper) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped = true
	debug.SetGCPercent(usualGCPercent)
}

func readMetric(name string) uint64 {
	samples := []metrics.Sample{{Name: name}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()
}

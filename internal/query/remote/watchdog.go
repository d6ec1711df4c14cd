package remote

import (
	"io"
	"math"
	"sync/atomic"
	"time"
)

// A watchdog calls a function once it has run for stallTimeout. It counts ticks instead of reading the clock, so that a
// suspension of this process, however long, is one tick.
type watchdog struct {
	timer     *time.Timer
	ticksLeft atomic.Int32
}

// newWatchdog returns a running watchdog.
func newWatchdog(onStall func()) *watchdog {
	w := new(watchdog)
	w.timer = time.AfterFunc(math.MaxInt64, func() {
		if left := w.ticksLeft.Add(-1); left == 0 {
			onStall()
		} else if left > 0 {
			w.timer.Reset(heartbeatInterval)
		}
	})
	w.restart()
	return w
}

func (w *watchdog) restart() {
	w.ticksLeft.Store(int32(stallTimeout / heartbeatInterval))
	w.timer.Reset(heartbeatInterval)
}

func (w *watchdog) stop() {
	w.ticksLeft.Store(0)
	w.timer.Stop()
}

// A watchedReader runs a watchdog only while it waits for the page, so that a slow caller is not taken for a stall.
// A page on which only reads of file contents hang is not detected: its reader keeps waiting.
type watchedReader struct {
	in       io.Reader
	watchdog *watchdog
}

func (r watchedReader) Read(p []byte) (int, error) {
	r.watchdog.restart()
	defer r.watchdog.stop()
	return r.in.Read(p)
}

package filesystem

import (
	"sync"
	"time"
)

// When a file grows by burstSize in less than burstTime, those bytes are dropped from the page cache after the fsync, so
// that the kernel need not find new memory for each write. In a virtual machine that is a third of a saturated writer's
// work. With a slower writer the pages stay cached for readers.
const (
	burstSize = 32 << 20
	burstTime = time.Second
)

// burstDetector measures how fast a file grows.
type burstDetector struct {
	mu        sync.Mutex
	startSize int64
	startTime time.Time // when the file's size was startSize
}

// observeSync records the size of the file after an fsync. If that completes a burst, it returns the offset at which the burst
// began.
func (g *burstDetector) observeSync(size int64, now time.Time) (from int64, burst bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	from = min(g.startSize, size) // the file may have been truncated
	if size-from < burstSize {
		g.startSize = from
		return 0, false
	}
	burst = float64(size-from)/burstSize > float64(now.Sub(g.startTime))/float64(burstTime)
	g.startSize, g.startTime = size, now
	return from, burst
}

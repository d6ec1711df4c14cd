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
func (d *burstDetector) observeSync(size int64, now time.Time) (from int64, burst bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	from = min(d.startSize, size) // the file may have been truncated
	if size-from < burstSize {
		d.startSize = from
		return 0, false
	}
	burst = float64(size-from)/burstSize > float64(now.Sub(d.startTime))/float64(burstTime)
	d.startSize, d.startTime = size, now
	return from, burst
}

package sender

import "time"

// A window limits the size of batches during and after an outage, when every worker of a fleet has a backlog.
// While nobody answers, batches are small probes. Then they double for as long as answers stay quick, and halve when
// answers slow down, which means that batches queue up in the server. The limit ends with the backlog.
type window struct {
	size    int           // bytes; 0: no limit
	fastest time.Duration // answer since the outage
}

const (
	probeSize = 4 << 10
	// probeRate bounds what is sent to nobody, in bytes a second. One record can be larger than probeSize.
	probeRate = 80_000
	// maxRepeated is the largest unanswered batch that serves as a probe itself.
	maxRepeated = 256 << 10
	// minWindow is still efficient for server and collector.
	minWindow = 64 << 10
	// queueDelay is how long batches may queue. Times the collector's throughput, it is about what a whole fleet has in flight.
	queueDelay = 50 * time.Millisecond
)

func (w *window) limit(maxSize int) int {
	if w.size == 0 {
		return maxSize
	}
	return min(w.size, maxSize)
}

func (w *window) outage() { *w = window{size: probeSize} }

// acked takes note of an acknowledgement. backlog is how many bytes wait behind it, most the limit of a batch.
func (w *window) acked(took time.Duration, backlog, maxSize int) {
	if w.size == 0 || backlog <= w.size {
		*w = window{}
		return
	}
	if w.fastest == 0 || took < w.fastest {
		w.fastest = took
	}
	switch {
	case w.size < minWindow:
		w.size = minWindow
	case took <= 2*w.fastest+queueDelay:
		w.size = min(2*w.size, maxSize)
	case w.size > minWindow:
		w.size = max(w.size/2, minWindow)
	default: // smaller batches have not helped: the collector may have become slower
		w.fastest += (took/2 - w.fastest) / 8
	}
}

// probePause is the least time between two probes of so many bytes.
func probePause(size int) time.Duration { return time.Duration(size) * time.Second / probeRate }

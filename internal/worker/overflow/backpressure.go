package overflow

import (
	"math"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// backlogLimit gives backpressure to a buffer that grows on disk, so that it grows only during an outage. Without the limit, a
// program that logs faster than the collector writes would take its whole share of the disk, and its log would lag.
type backlogLimit struct {
	ring    *ring.Ring
	normal  int64        // the limit while the collector answers; constant
	current atomic.Int64 // log calls wait while the buffer holds more bytes
}

const noBacklogLimit = math.MaxInt64

func (b *backlogLimit) init(r *ring.Ring, cfg Config) {
	b.ring = r
	b.normal = noBacklogLimit
	if cfg.MaxBacklog > 0 && r.Info().UnlimitedBuffer && cfg.Block {
		b.normal = cfg.MaxBacklog
	}
	b.current.Store(b.normal)
}

func (b *backlogLimit) isExceeded() bool { return int64(b.ring.ApproxUsedBytes()) > b.current.Load() }

// BacklogPercent returns the backlog as a percentage of its normal limit.
func (o *Gate) BacklogPercent() int {
	return int(min(100, int64(o.ring.ApproxUsedBytes())*100/o.backlog.normal))
}

// lift removes the limit for an outage, and reports whether there was one.
func (b *backlogLimit) lift() bool { return b.current.Swap(noBacklogLimit) != noBacklogLimit }

// tighten moves the limit back towards normal after an acknowledgement. Log calls get half of the room that it has made. So
// after an outage the program continues at half the speed of delivery, instead of waiting for the whole backlog.
func (b *backlogLimit) tighten() {
	used := int64(b.ring.ApproxUsedBytes())
	room := min(b.current.Load()-used, sender.DefaultBatchSize)
	b.current.Store(max(b.normal, used+room/2))
}

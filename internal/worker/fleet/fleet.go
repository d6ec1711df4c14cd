// Package fleet adapts a worker's batching interval to the number of busy workers that share its server.
package fleet

import (
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// A server's cost is mostly per message. So the more workers share it, the longer each gathers records.
const (
	// MinBatchInterval is the least time between two messages, unless the second is full or a caller waits for it.
	// At 1,000 records/s that halves the processor time of worker and server.
	MinBatchInterval = 5 * time.Millisecond
	maxBatchInterval = 100 * time.Millisecond

	smallFleetSize    = 16                     // up to this many busy workers keep MinBatchInterval
	intervalPerWorker = 600 * time.Microsecond // each further one adds this

	rollCallTTL   = 3 * wire.HeartbeatInterval
	maxCollectors = 1024
)

// A Fleet holds what the collectors' roll calls report about the other workers. It is safe for concurrent use.
type Fleet struct {
	mu    sync.Mutex
	loads map[string]collectorLoad // the last of each collector
}

type collectorLoad struct {
	busyWorkers int
	at          time.Time
}

// RecordRollCall notes the load of a collector.
func (f *Fleet) RecordRollCall(c wire.RollCall, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.loads == nil || len(f.loads) > maxCollectors {
		f.loads = map[string]collectorLoad{}
	}
	f.loads[c.Collector] = collectorLoad{min(c.ActiveWorkerCount, 1<<20), now}
}

// BatchInterval is how long records that are not urgent are gathered.
func (f *Fleet) BatchInterval(now time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	busy := 0
	for collector, c := range f.loads {
		if now.Sub(c.at) > rollCallTTL {
			delete(f.loads, collector)
		} else {
			busy += c.busyWorkers
		}
	}
	return min(MinBatchInterval+time.Duration(max(busy-smallFleetSize, 0))*intervalPerWorker, maxBatchInterval)
}

package publisher

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A server's cost is mostly per message. So the more workers share it, the longer each gathers records.
const (
	// minBatchInterval is the least time between two messages, unless the second is full or a caller waits for it.
	// At 1,000 records/s that halves the processor time of worker and server.
	minBatchInterval = 5 * time.Millisecond
	maxBatchInterval = 100 * time.Millisecond

	smallFleetSize    = 16                     // up to this many busy workers keep minBatchInterval
	intervalPerWorker = 600 * time.Microsecond // each further one adds this

	rollCallTTL   = 3 * wire.HeartbeatInterval
	maxCollectors = 1024
)

// fleet holds what the collectors' roll calls report about the other workers.
type fleet struct {
	heartbeatDue    atomic.Bool // a roll call awaits its heartbeat
	rollCallsDenied atomic.Bool // this user may not subscribe to roll calls

	mu    sync.Mutex
	loads map[string]collectorLoad // the last of each collector
}

type collectorLoad struct {
	busyWorkers int
	at          time.Time
}

func (f *fleet) recordRollCall(c wire.RollCall, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.loads == nil || len(f.loads) > maxCollectors {
		f.loads = map[string]collectorLoad{}
	}
	f.loads[c.Collector] = collectorLoad{min(c.ActiveWorkerCount, 1<<20), now}
	f.heartbeatDue.Store(true)
}

// batchInterval is how long records that are not urgent are gathered.
func (f *fleet) batchInterval(now time.Time) time.Duration {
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
	return min(minBatchInterval+time.Duration(max(busy-smallFleetSize, 0))*intervalPerWorker, maxBatchInterval)
}

// onConnectionError records the error, and notices that the server does not let roll calls through.
func (r *run) onConnectionError(_ *nats.Conn, err error) {
	r.recordConnectionError(err)
	var refusal *natsconn.PermissionError
	if errors.As(err, &refusal) && refusal.Subject == wire.LevelsSubject(r.cfg.Prefix) || errors.Is(err, nats.ErrMaxSubscriptionsExceeded) {
		r.sendLoop.fleet.rollCallsDenied.Store(true)
	}
}

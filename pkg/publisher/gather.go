package publisher

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/fleet"
	"github.com/logbraid/logbraid/internal/worker/gather"
	"github.com/logbraid/logbraid/internal/worker/placement"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// A worker that logs steadily offers to gather its next records. If the collector accepts, it calls the worker before each commit,
// so the log stays in time order although the worker waits long.

const (
	defaultGatherWait = 100 * time.Millisecond
	// maxGatheredBytes ends the wait. A larger batch is efficient anyway, and the collector does not merge those of a flood.
	maxGatheredBytes = 64 << 10
	minGatherBuffer  = 16 * maxGatheredBytes
	steadyAfter      = 500 * time.Millisecond // of steadiness

	// Calls that fetch less than a record each cost more than they save, as beside a master that logs steadily itself. When they
	// have outnumbered the records by maxWastedCalls, the worker makes no offer for wastePause.
	maxWastedCalls = 10
	wastePause     = 2 * time.Second
)

// gathering is the part of the sendLoop that decides when to offer, and how long to wait.
type gathering struct {
	// Set before the goroutine starts.
	setup     gather.Setup
	isAllowed bool          // by setup, as long as the buffer is in its file
	wait      time.Duration // after an offer that is accepted

	isHurried atomic.Bool // see hurry
	isActive  atomic.Bool // the collector has accepted the offer of the last message

	// Owned by the goroutine.
	dueAt       time.Time     // when the last message was due
	steadiness  time.Duration // see isSteady
	isCallable  bool          // the last offer was accepted
	isCalled    bool          // the collector waits for an answer
	wastedCalls int           // see maxWastedCalls
	pausedAt    time.Time     // likewise
}

// initGathering is called once the run has its buffer. batchWait is the user's setting, or 0.
func (r *run) initGathering(batchWait time.Duration) {
	g := &r.sendLoop.gathering
	g.setup = gather.Setup{
		NoLocalMaster:     !natsconn.HasMaster(r.cfg.NATS),
		WaitsAnyway:       batchWait > fleet.MinBatchInterval,
		WantsLeastWait:    batchWait == fleet.MinBatchInterval,
		EndsWithCollector: r.EndsWithCollector,
		BufferIsElsewhere: !sender.IsOfMaster(r.cfg.BufferDir, r.cfg.NATS),
		BufferMayVanish:   !placement.NamedFromEnv(r.cfg.BufferDir, placement.DefaultSize).Lasts,
		BufferIsSmall:     r.cfg.Buffer < minGatherBuffer,
	}
	g.isAllowed = g.setup.IsAllowed()
	g.wait = cmp.Or(batchWait, defaultGatherWait)
}

// hurry is expedite for a message that makes no offer. So the one after it does not wait either, and the collector stops
// waiting for slow workers if they delay it.
func (s *sendLoop) hurry() {
	s.gathering.isHurried.Store(true)
	s.expedite()
}

func (r *run) awaitGathered() {
	g := &r.sendLoop.gathering
	if !g.isActive.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), defaultGatherWait)
	defer cancel()
	if r.flush(ctx) != nil {
		g.isActive.Store(false)
	}
}

// onCall is called when the collector calls for the gathered records.
func (s *sendLoop) onCall() {
	g := &s.gathering
	g.isCalled = true
	admitted, released := s.run.ring.Progress()
	g.wastedCalls = max(g.wastedCalls+1-int(admitted-released), 0)
	if g.wastedCalls >= maxWastedCalls {
		g.wastedCalls = 0
		g.pausedAt = time.Now()
	}
}

// offersToGather is called once for each message, when it is due.
func (s *sendLoop) offersToGather(now time.Time) bool {
	g, buffer := &s.gathering, s.run.ring
	admitted, released := buffer.Progress()
	isSteady := g.isSteady(now, admitted-released)
	if g.isHurried.Swap(false) || s.run.flushWaiters.count.Load() > 0 {
		return false
	}
	isWorthwhile := isSteady && buffer.UsedBytes() < maxGatheredBytes && now.Sub(g.pausedAt) >= wastePause
	waitsUncalled := g.setup.WaitsAnyway && !g.isCallable
	setup := g.setup
	setup.BufferMayVanish = setup.BufferMayVanish || !buffer.Durable() // on a full disk it moves into memory
	return (isWorthwhile || waitsUncalled) && setup.IsAllowed()
}

// isSteady reports whether the worker has been logging more than three records in each wait. Steadiness falls with time, and rises
// with each record. A message counts as five records at most, so that one burst is not enough.
func (g *gathering) isSteady(now time.Time, records uint64) bool {
	perRecord := g.wait * 3 / 10
	gain := time.Duration(min(records, 5))*perRecord - min(now.Sub(g.dueAt), time.Second)
	g.dueAt = now
	g.steadiness = min(max(g.steadiness+gain, 0), 2*steadyAfter)
	return g.steadiness >= steadyAfter
}

// scheduleNext sets when the next message is due, once the collector has answered the last one. A worker that can be called waits
// long only while it is called. Otherwise its records would be out of order.
func (s *sendLoop) scheduleNext() {
	g, cfg := &s.gathering, &s.run.cfg
	isAccepted := s.sender.Calls() != nil
	g.isActive.Store(isAccepted)
	if s.sender.OffersToGather {
		g.isCallable = isAccepted
	}
	wait, threshold := cfg.BatchWait, min(cfg.Batch, cfg.Buffer/2)
	switch {
	case isAccepted:
		wait = g.wait
		threshold = min(threshold, maxGatheredBytes)
	case g.isCallable:
		wait = fleet.MinBatchInterval
	}
	s.sendThreshold.Store(int64(threshold))
	s.lingerUntil = g.dueAt.Add(max(wait, s.fleet.BatchInterval(g.dueAt)))
}

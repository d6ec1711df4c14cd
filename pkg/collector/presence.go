package collector

import (
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/input/source"
)

// This file measures how long each run has been silent. liveness.go has what follows from that, and wire.Heartbeat the worker's side.

const (
	// heartbeatTimeout is how long a run may be silent. It outlasts one lost heartbeat, and leaves time to warn within 20 s.
	heartbeatTimeout = 17 * time.Second
	// minPresenceInterval limits the scans of the open runs. The writer's periodic check runs every second, but more often with a
	// short fsync interval.
	minPresenceInterval = time.Second / 2
	// maxUptimeStep is the most that one check adds to presence.uptime. A longer pause means that the collector was frozen or
	// blocked, which must not count as the workers' silence.
	maxUptimeStep = 2 * time.Second
	// minStreamRoom is the free space, in bytes, below which a stream counts as full.
	minStreamRoom = 1 << 20
)

// presence measures silence. Only time counts in which the collector would have heard a worker, and only once all that
// arrived in that time is read: neither an outage nor a backlog makes workers vanish.
type presence struct {
	serverReachable         atomic.Bool   // roll calls have begun, and the last round trip to the server succeeded
	connectionLost          atomic.Bool   // the connection was lost since the last check
	heartbeatRequestsDenied atomic.Bool   // the server does not permit roll calls
	rollCallDenials         atomic.Uint64 // how many it has denied
	rollCallWanted          atomic.Bool   // a request for tasks has failed for that reason
	busyRunCount            atomic.Int64  // see wire.RollCall

	// Owned by the writer.
	checkedAt      time.Time
	uptime         time.Duration    // does not advance while the process is frozen
	outageEnd      time.Duration    // when the last outage ended
	caughtUpTo     time.Duration    // all that arrived up to here is committed
	catchUpTarget  *backlogSnapshot // what caughtUpTo moves to next
	committedCount uint64           // messages committed
	arrivedCount   uint64           // those and the queued ones, at the last check
	refusedCount   uint64           // batches that the queue had refused at the last check
	timedOutRuns   []*runState      // to be marked as vanished or silent by the next commit
}

// A backlogSnapshot is what waited at one moment.
type backlogSnapshot struct {
	at           time.Duration
	arrivedCount uint64 // presence.committedCount once the queued messages are committed
	seq          uint64 // the stream's last message
}

// mayHaveMissedHeartbeats reports whether heartbeats may have failed to arrive since the last check.
func (w *writer) mayHaveMissedHeartbeats(q source.QueueStats, stream *source.StreamStats) bool {
	p := &w.presence
	refused := q.RefusedBatches != p.refusedCount
	p.refusedCount = q.RefusedBatches
	blocked, _ := w.sourceState()
	_, stalled := w.health.currentStall()
	disconnected := p.connectionLost.Swap(false) || !p.serverReachable.Load()
	notReceiving := refused || blocked != "" || stalled != nil
	streamFailing := stream != nil && (stream.Trouble != "" || isNearlyFull(stream))
	return disconnected || notReceiving || streamFailing
}

// isNearlyFull reports whether the stream may be refusing batches. A worker sends no heartbeat while its batch is in flight.
// The threshold is at most a quarter of the limit, so that a small stream does not always count as full, and an unlimited one never does.
func isNearlyFull(stream *source.StreamStats) bool {
	return stream.Room < min(stream.MaxBytes/4, minStreamRoom)
}

// updateCaughtUp advances caughtUpTo when the target backlog is committed, and makes the current one the target.
func (p *presence) updateCaughtUp(q source.QueueStats, stream *source.StreamStats) {
	current := &backlogSnapshot{at: p.uptime, arrivedCount: p.committedCount + uint64(q.Messages)}
	var committed uint64
	if stream != nil {
		committed = stream.Committed
		if stream.Pending > 0 {
			current.seq = stream.Last
		}
	}
	idle := current.arrivedCount == p.arrivedCount // then what is pending in the stream has other subjects
	p.arrivedCount = current.arrivedCount
	switch m := p.catchUpTarget; {
	case q.Messages == 0 && (current.seq == 0 || idle):
		p.caughtUpTo = p.uptime
		p.catchUpTarget = nil
	case m == nil:
		p.catchUpTarget = current
	case p.committedCount >= m.arrivedCount && committed >= m.seq:
		p.caughtUpTo = m.at
		p.catchUpTarget = current
	}
}

// checkPresence finds the runs that have been silent for too long.
func (w *writer) checkPresence(now time.Time) {
	p := &w.presence
	elapsed := now.Sub(p.checkedAt)
	if elapsed < minPresenceInterval {
		return
	}
	p.checkedAt = now
	p.uptime += min(elapsed, maxUptimeStep)
	q := w.queue.Stats()
	stream := w.source.Stats()
	if w.mayHaveMissedHeartbeats(q, stream) {
		p.outageEnd = p.uptime
		p.catchUpTarget = nil
	}
	if w.role() == RoleStandby {
		w.resetContactStates()
	}
	p.updateCaughtUp(q, stream)
	p.timedOutRuns = nil
	var busy int64
	for _, r := range w.table.open {
		if r.pending.ended || r.pending.vanished {
			continue
		}
		if r.contact.busyUntil >= p.uptime {
			busy++
		}
		if !p.timedOut(r) {
			continue
		}
		r.contact.expire()
		if w.timeoutChangesLiveness(r) {
			p.timedOutRuns = append(p.timedOutRuns, r)
			w.reporter.notify()
		}
	}
	p.busyRunCount.Store(busy)
}

func (p *presence) timedOut(r *runState) bool {
	return p.caughtUpTo-max(r.contact.lastSeenUptime, p.outageEnd) >= heartbeatTimeout
}

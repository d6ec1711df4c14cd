package collector

import (
	"cmp"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file notices workers that are gone without having closed their run. See wire.Heartbeat for their side.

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

// The values of runState.contactState.
const (
	contactNone int32 = iota // since the start
	contactActive
	contactSilent
)

// presence measures silence. Only time counts in which the collector would have heard a worker, and only once all that
// arrived in that time is read: neither an outage nor a backlog makes workers vanish.
type presence struct {
	serverReachable         atomic.Bool  // roll calls have begun, and the last round trip to the server succeeded
	connectionLost          atomic.Bool  // the connection was lost since the last check
	heartbeatRequestsDenied atomic.Bool  // the server does not permit roll calls
	busyRunCount            atomic.Int64 // see wire.RollCall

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

// recordContact records a valid message of a run.
func (p *presence) recordContact(r *runState, b wire.Batch) {
	r.lastSeen = time.Now().UnixNano()
	r.lastSeenUptime = p.uptime
	r.gotHeartbeat = r.gotHeartbeat || b.IsHeartbeat()
	if b.Count > 0 {
		r.busyUntil = p.uptime + wire.HeartbeatMinIdle
	}
	r.contactState.Store(contactActive)
	r.bufferPercent.Store(int32(b.Full))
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
		if r.busyUntil >= p.uptime {
			busy++
		}
		if !p.timedOut(r) {
			continue
		}
		r.contactState.CompareAndSwap(contactActive, contactSilent)
		if w.expectsHeartbeats(r) || !r.pending.silent && w.table.expectsMore(r) {
			p.timedOutRuns = append(p.timedOutRuns, r)
			w.reporter.notify()
		}
	}
	p.busyRunCount.Store(busy)
}

// expectsHeartbeats reports whether the run's silence shows that its worker is gone.
func (w *writer) expectsHeartbeats(r *runState) bool {
	// It may close in another log. A run that was handed over is still heard while the stream has a backlog of it.
	elsewhere := r.contactState.Load() == contactNone && w.dir.RunsOrigin() == logdir.OriginSplit ||
		!w.table.collectsFrom(r.id.App, r.id.Worker)
	if !r.pending.sendsHeartbeats || elsewhere {
		return false
	}
	return r.gotHeartbeat || !w.presence.heartbeatRequestsDenied.Load()
}

func (p *presence) timedOut(r *runState) bool {
	return p.caughtUpTo-max(r.lastSeenUptime, p.outageEnd) >= heartbeatTimeout
}

// recordTimedOutRuns commits each warning together with the run's state, so a kill neither loses nor repeats it.
func (w *writer) recordTimedOutRuns(g *commitGroup) error {
	overdue := w.presence.timedOutRuns
	w.presence.timedOutRuns = nil // after a failed commit, a later check finds them again
	for _, r := range overdue {
		if !w.presence.timedOut(r) || r.pending.ended {
			continue // heard or closed in this group
		}
		next := r.pending
		next.vanished = w.expectsHeartbeats(r)
		// A second more, since the log's time is cut to seconds.
		next.verdictState.silentSince = cmp.Or(
			next.verdictState.silentSince,
			w.dir.LogicalTime()-(heartbeatTimeout-time.Second).Milliseconds(),
		)
		next.silent = !next.vanished // no warning, but verify must learn it from the journal
		g.advance(r, next)
		if next.silent {
			continue
		}
		w.counts.Vanished++
		w.reporter.logThrottled(slog.LevelWarn, wire.MsgVanished, "", "app", r.id.App, "worker", r.id.Worker)
		fields := []any{"last", r.pending.lastSeq, "last_heard", time.Unix(0, r.lastSeen).UTC()}
		if r.host != "" {
			fields = append(fields, wire.HostKey, r.host)
		}
		vanished := r.newCollectorRecord(record.Warn, wire.MsgVanished, fields...)
		if err := w.writeCollectorRecord(g, vanished); err != nil {
			return err
		}
	}
	return nil
}

// markResponsive withdraws the warning: the worker is back, or another process is delivering its buffer.
func (w *writer) markResponsive(g *commitGroup, r *runState) error {
	warned := r.pending.vanished
	next := r.pending
	next.vanished = false
	next.silent = false
	next.verdictState.silentSince = 0
	next.verdictState.settled.End = false
	g.advance(r, next)
	if !warned {
		return nil
	}
	return w.writeCollectorRecord(g, r.newCollectorRecord(record.Info, wire.MsgReappeared))
}

package collector

import (
	"cmp"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file decides whether the worker of a run that has not ended is still there. A run has two records of that: its contact is
// what this collector has heard since its start, and its liveness is the conclusion, which the journal keeps.
//
//	event                            contact          liveness   record in the log
//	the collector starts             contactNone      as stored
//	a message arrives                contactActive    cleared    wire.MsgReappeared, if it had vanished
//	timeout, heartbeats expected     contactTimedOut  vanished   wire.MsgVanished
//	timeout, no heartbeats expected  contactTimedOut  silent
//	the failover partner reads       contactNone      unchanged
//
// A timeout leaves contactNone as it is. Such a run does not become silent if another collector takes its worker.

// liveness is a part of a run's progress, so it is committed and rolled back with it.
type liveness struct {
	sendsHeartbeats bool // the publisher has promised heartbeats
	vanished        bool // the promised heartbeats have stopped
	silent          bool // nothing arrives, and no heartbeat is expected
}

// contact is what the collector has heard of a run. It is not stored.
type contact struct {
	state atomic.Int32 // any goroutine may read it

	// Owned by the writer.
	lastSeen       int64         // when its last message arrived, in Unix nanoseconds
	lastSeenUptime time.Duration // the same by presence.uptime
	busyUntil      time.Duration // by that clock: it counts as sending records
	gotHeartbeat   bool          // a heartbeat has arrived
}

// The values of contact.state.
const (
	contactNone     int32 = iota // not heard since the start, or since the failover partner has read the stream
	contactActive                // heard within heartbeatTimeout
	contactTimedOut              // heard, but longer ago
)

// wasHeard reports whether a message has arrived, however long ago.
func (c *contact) wasHeard() bool { return c.state.Load() != contactNone }

// expire records a timeout.
func (c *contact) expire() { c.state.CompareAndSwap(contactActive, contactTimedOut) }

// isOpen reports whether the run is a publisher's, and has neither ended nor vanished.
func (r *runState) isOpen() bool {
	return r.subject != "" && !r.committed.ended && !r.committed.vanished
}

// active reports whether the run is open and its worker responds. Any goroutine may call it under runTable.mu.
func (r *runState) active() bool {
	return !r.committed.ended && !r.committed.vanished && r.contact.state.Load() == contactActive
}

// expectsMore reports whether the rest of a run is to come here, and not to another collector.
func (t *runTable) expectsMore(r *runState) bool {
	return r.contact.wasHeard() || t.collectsFrom(r.id.App, r.id.Worker)
}

// expectsHeartbeats reports whether the run's silence shows that its worker is gone.
// It does not if the run may continue at another collector, or if roll calls are denied and the run has sent no
// heartbeat on its own. Such a run counts as unfinished, without a warning.
func (w *writer) expectsHeartbeats(r *runState) bool {
	mayCloseElsewhere := !r.contact.wasHeard() && w.dir.RunsOrigin() == logdir.OriginSplit
	handedOver := !w.table.collectsFrom(r.id.App, r.id.Worker) // it is still heard while the stream has a backlog of it
	if !r.pending.sendsHeartbeats || mayCloseElsewhere || handedOver {
		return false
	}
	return r.contact.gotHeartbeat || !w.presence.heartbeatRequestsDenied.Load()
}

// timeoutChangesLiveness reports whether an open run that has timed out is yet to be marked as vanished or silent.
func (w *writer) timeoutChangesLiveness(r *runState) bool {
	return w.expectsHeartbeats(r) || (!r.pending.silent && w.table.expectsMore(r))
}

// recordContact records a valid message of a run.
func (p *presence) recordContact(r *runState, b wire.Batch) {
	r.contact.lastSeen = time.Now().UnixNano()
	r.contact.lastSeenUptime = p.uptime
	r.contact.gotHeartbeat = r.contact.gotHeartbeat || b.IsHeartbeat()
	if b.Count > 0 {
		r.contact.busyUntil = p.uptime + wire.HeartbeatMinIdle
	}
	r.contact.state.Store(contactActive)
	r.bufferPercent.Store(int32(b.Full))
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
		shown := w.reporter.logThrottled(slog.LevelWarn, wire.MsgVanished, "", "app", r.id.App, "worker", r.id.Worker)
		fields := []any{"last", r.pending.lastSeq, "last_heard", time.Unix(0, r.contact.lastSeen).UTC()}
		if r.host != "" {
			fields = append(fields, wire.HostKey, r.host)
		}
		vanished := r.newCollectorRecord(record.Warn, wire.MsgVanished, fields...).shownIf(shown)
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

// resetContactStates keeps the silence of a run from counting as its worker's death.
func (w *writer) resetContactStates() {
	t := w.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.runs {
		if r.contact.state.Swap(contactNone) != contactNone {
			t.restSums = nil
		}
	}
}

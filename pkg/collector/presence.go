package collector

import (
	"cmp"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file notices workers that are gone without having closed their run. See wire.Heartbeat for their side.

// vanishAfter is how long a run may be silent. It outlasts one lost heartbeat, and leaves time to warn within 20 s.
const vanishAfter = 17 * time.Second

// The values of runState.contactState.
const (
	contactNone int32 = iota // since the start
	contactActive
	contactSilent
)

// presence measures silence. Only time counts in which the collector would have heard a worker, and only once all that
// arrived in that time is read: neither an outage nor a backlog makes workers vanish.
type presence struct {
	listening      atomic.Bool  // roll calls have begun, and the last round trip to the server succeeded
	connectionLost atomic.Bool  // the connection was lost since the last check
	rollCallDenied atomic.Bool  // the server does not permit roll calls
	busyRuns       atomic.Int64 // see wire.RollCall

	// Owned by the writer.
	checkedAt     time.Time
	unfrozenTime  time.Duration    // does not advance while the process is frozen
	outageEnd     time.Duration    // when the last outage ended
	caughtUpTo    time.Duration    // all that arrived up to here is committed
	catchUpTarget *backlogSnapshot // what caughtUpTo moves to next
	committed     uint64           // messages committed
	arrived       uint64           // those and the queued ones, at the last check
	refused       uint64           // batches that the queue had refused at the last check
	overdue       []*runState      // to be marked as vanished or silent by the next commit
}

// A backlogSnapshot is what waited at one moment.
type backlogSnapshot struct {
	at       time.Duration
	messages uint64 // presence.committed once the queued messages are committed
	seq      uint64 // the stream's last message
}

// recordContact records a valid message of a run.
func (p *presence) recordContact(r *runState, b wire.Batch) {
	r.lastSeen, r.lastSeenClock, r.gotHeartbeat = time.Now().UnixNano(), p.unfrozenTime, r.gotHeartbeat || b.IsHeartbeat()
	if b.Count > 0 {
		r.busyUntil = p.unfrozenTime + wire.HeartbeatMinIdle
	}
	r.contactState.Store(contactActive)
	r.bufferPercent.Store(int32(b.Full))
}

// mayHaveMissedHeartbeats reports whether heartbeats may have failed to arrive since the last check.
func (w *writer) mayHaveMissedHeartbeats(q source.QueueStats, stream *source.StreamStats) bool {
	p := &w.presence
	refused := q.RefusedBatches != p.refused
	p.refused = q.RefusedBatches
	blocked, _ := w.sourceState()
	_, stalled := w.health.currentStall()
	disconnected := p.connectionLost.Swap(false) || !p.listening.Load()
	notReceiving := refused || blocked != "" || stalled != nil
	streamFailing := stream != nil && (stream.Trouble != "" || stream.Room < min(stream.MaxBytes/4, 1<<20))
	return disconnected || notReceiving || streamFailing
}

// updateCaughtUp advances caughtUpTo when the target backlog is committed, and makes the current one the target.
func (p *presence) updateCaughtUp(q source.QueueStats, stream *source.StreamStats) {
	current := &backlogSnapshot{at: p.unfrozenTime, messages: p.committed + uint64(q.Messages)}
	var committed uint64
	if stream != nil {
		committed = stream.Committed
		if stream.Pending > 0 {
			current.seq = stream.Last
		}
	}
	idle := current.messages == p.arrived // then what is pending in the stream has other subjects
	p.arrived = current.messages
	switch m := p.catchUpTarget; {
	case q.Messages == 0 && (current.seq == 0 || idle):
		p.caughtUpTo, p.catchUpTarget = p.unfrozenTime, nil
	case m == nil:
		p.catchUpTarget = current
	case p.committed >= m.messages && committed >= m.seq:
		p.caughtUpTo, p.catchUpTarget = m.at, current
	}
}

// checkPresence finds the runs that have been silent for too long.
func (w *writer) checkPresence(now time.Time) {
	p := &w.presence
	elapsed := now.Sub(p.checkedAt)
	if elapsed < time.Second/2 {
		return
	}
	p.checkedAt, p.unfrozenTime = now, p.unfrozenTime+min(elapsed, 2*time.Second)
	q, stream := w.queue.Stats(), w.source.Stats()
	if w.mayHaveMissedHeartbeats(q, stream) {
		p.outageEnd, p.catchUpTarget = p.unfrozenTime, nil
	}
	if w.role() == RoleStandby {
		w.resetContacts()
	}
	p.updateCaughtUp(q, stream)
	p.overdue = nil
	var busy int64
	for _, r := range w.table.runs {
		if r.subject == "" || r.pending.ended || r.pending.vanished {
			continue
		}
		if r.busyUntil >= p.unfrozenTime {
			busy++
		}
		if !p.timedOut(r) {
			continue
		}
		r.contactState.CompareAndSwap(contactActive, contactSilent)
		if w.expectsHeartbeats(r) || !r.pending.silent && w.table.expectsMore(r) {
			p.overdue = append(p.overdue, r)
			w.reporter.notify()
		}
	}
	p.busyRuns.Store(busy)
}

// expectsHeartbeats reports whether the run's silence shows that its worker is gone.
func (w *writer) expectsHeartbeats(r *runState) bool {
	// It may close in another log. A run that was handed over is still heard while the stream has a backlog of it.
	elsewhere := r.contactState.Load() == contactNone && w.dir.RunsOrigin() == logdir.OriginSplit || !w.table.collects(r.id.App, r.id.Worker)
	if !r.pending.sendsHeartbeats || elsewhere {
		return false
	}
	return r.gotHeartbeat || !w.presence.rollCallDenied.Load()
}

func (p *presence) timedOut(r *runState) bool {
	return p.caughtUpTo-max(r.lastSeenClock, p.outageEnd) >= vanishAfter
}

// writeVanished commits each warning together with the run's state, so a kill neither loses nor repeats it.
func (w *writer) writeVanished(g *commitGroup) error {
	overdue := w.presence.overdue
	w.presence.overdue = nil // after a failed commit, a later check finds them again
	for _, r := range overdue {
		if !w.presence.timedOut(r) {
			continue // heard in this group
		}
		next := r.pending
		next.vanished = w.expectsHeartbeats(r)
		// A second more, since the log's time is cut to seconds.
		next.verdictState.silentSince = cmp.Or(next.verdictState.silentSince, w.dir.LogicalTime()-(vanishAfter-time.Second).Milliseconds())
		next.silent = !next.vanished // no warning, but verify must learn it from the journal
		g.advance(r, next)
		if next.silent {
			continue
		}
		w.counts.Vanished++
		w.reporter.logThrottled(slog.LevelWarn, wire.MsgVanished, "", "app", r.id.App, "worker", r.id.Worker)
		if err := w.writeCollectorRecord(g, r.newCollectorRecord(record.Warn, wire.MsgVanished, "last", r.pending.lastSeq, "last_heard", time.Unix(0, r.lastSeen).UTC())); err != nil {
			return err
		}
	}
	return nil
}

// clearVanished withdraws the warning: the worker is back, or another process is delivering its buffer.
func (w *writer) clearVanished(g *commitGroup, r *runState) error {
	warned, next := r.pending.vanished, r.pending
	next.vanished, next.silent = false, false
	next.verdictState.silentSince, next.verdictState.settled.End = 0, false
	g.advance(r, next)
	if !warned {
		return nil
	}
	return w.writeCollectorRecord(g, r.newCollectorRecord(record.Info, wire.MsgReappeared))
}

// hooks report connection events to presence. subject is that of roll calls.
func (p *presence) hooks(subject string) natsconn.Hooks {
	return natsconn.Hooks{
		Disconnected: func(*nats.Conn, error) {
			p.connectionLost.Store(true)
			p.rollCallDenied.Store(false) // the next server may permit it
		},
		Error: func(_ *nats.Conn, err error) {
			var denied *natsconn.PermissionError
			if errors.As(err, &denied) && denied.Subject == subject {
				p.rollCallDenied.Store(true)
			}
		},
	}
}

// requestHeartbeats asks workers for heartbeats until the collector stops. A round trip each second shows that the server
// works: a connection to one that hangs looks fine for a long time.
func (c *Collector) requestHeartbeats() {
	w, p := c.writer, &c.writer.presence
	defer p.listening.Store(false)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	call := wire.RollCall{Collector: w.collectorRun.id.Run}
	var sentAt time.Time
	for {
		busy := int(p.busyRuns.Load())
		due := time.Since(sentAt) > wire.HeartbeatInterval-time.Second/2 || busy > 2*call.ActiveWorkerCount+8 || call.ActiveWorkerCount > 2*busy+8
		if due && c.conn.IsConnected() && !p.rollCallDenied.Load() {
			call.ActiveWorkerCount, sentAt = busy, time.Now()
			_ = c.conn.Publish(c.levels.subject, call.Encode()) // then the round trip fails too
		}
		p.listening.Store(c.conn.IsConnected() && c.conn.FlushTimeout(3*time.Second) == nil)
		select {
		case <-tick.C:
		case <-w.stopping:
			return
		}
	}
}

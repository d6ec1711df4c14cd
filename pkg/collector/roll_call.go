package collector

import (
	"errors"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// This file asks workers for heartbeats. docs/adr/0007-heartbeats-answer-a-roll-call.md explains why they wait to be asked.

const (
	// pingInterval is how often the server is pinged, and a roll call is sent if one is due.
	pingInterval = time.Second
	// pingTimeout is how long the server may take to answer before that counts as an outage.
	pingTimeout = 3 * time.Second
	// rollCallDueAfter is half a tick short of the interval, so that jitter does not delay a roll call by a whole tick.
	rollCallDueAfter = wire.HeartbeatInterval - pingInterval/2
)

// Go workers size their batches by the number of busy workers in the last roll call, so a change of that number is announced early.
// Idle workers answer a roll call with heartbeats, so only a large change is.
const (
	loadChangeFactor = 2
	loadChangeMargin = 8 // workers; without it, going from 1 to 3 would be a large change
)

// loadHasChanged reports whether the number of busy workers is far from the announced one, in either direction.
func loadHasChanged(announced, busy int) bool {
	return max(announced, busy) > loadChangeFactor*min(announced, busy)+loadChangeMargin
}

// hooks report connection events to presence. subject is that of roll calls.
func (p *presence) hooks(subject string) natsconn.Hooks {
	return natsconn.Hooks{
		Disconnected: func(*nats.Conn, error) {
			p.connectionLost.Store(true)
			p.heartbeatRequestsDenied.Store(false) // the next server may permit it
		},
		Error: func(_ *nats.Conn, err error) {
			var denied *natsconn.PermissionError
			if errors.As(err, &denied) && denied.Subject == subject {
				p.rollCallDenials.Add(1)
				p.heartbeatRequestsDenied.Store(true)
			}
		},
	}
}

// A rollCallPermit finds out that denied roll calls are permitted again. A role that never permitted them may be narrow on purpose,
// so it is tried only after a request for tasks. Owned by heartbeatRequestLoop.
type rollCallPermit struct {
	presence    *presence
	permittedAt time.Time // when a roll call last passed
}

// allows reports whether to send a roll call, given the time of the last one.
func (r *rollCallPermit) allows(sentAt time.Time) bool {
	if !r.presence.heartbeatRequestsDenied.Load() || r.presence.rollCallWanted.Swap(false) {
		return true
	}
	return !r.permittedAt.IsZero() && time.Since(sentAt) >= natsconn.RetryDelay(r.permittedAt)
}

// confirm is called a tick after a roll call has reached the server, with the number of denials before it.
func (r *rollCallPermit) confirm(denials uint64) {
	p := r.presence
	if p.rollCallDenials.Load() != denials {
		return
	}
	r.permittedAt = time.Now()
	if p.heartbeatRequestsDenied.Load() {
		p.connectionLost.Store(true) // as after an outage, workers get time to answer
		p.heartbeatRequestsDenied.Store(false)
	}
}

// heartbeatRequestLoop asks workers for heartbeats until the collector stops. A round trip each second shows that the server
// works: a connection to one that hangs looks fine for a long time.
func (c *Collector) heartbeatRequestLoop() {
	w := c.writer
	p := &c.writer.presence
	defer p.serverReachable.Store(false)
	tick := time.NewTicker(pingInterval)
	defer tick.Stop()
	call := wire.RollCall{Collector: w.collectorRun.id.Run}
	var sentAt time.Time
	permit := rollCallPermit{presence: p}
	for {
		busy := int(p.busyRunCount.Load())
		due := time.Since(sentAt) > rollCallDueAfter || loadHasChanged(call.ActiveWorkerCount, busy)
		denials := p.rollCallDenials.Load()
		sending := due && c.conn.IsConnected() && permit.allows(sentAt)
		if sending {
			call.ActiveWorkerCount = busy
			sentAt = time.Now()
			_ = c.conn.Publish(c.levels.subject, call.Encode()) // then the round trip fails too
		}
		p.serverReachable.Store(c.conn.IsConnected() && c.conn.FlushTimeout(pingTimeout) == nil)
		select {
		case <-tick.C:
		case <-w.stopping:
			return
		}
		if sending && p.serverReachable.Load() {
			permit.confirm(denials)
		}
	}
}

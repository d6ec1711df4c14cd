package collector

import (
	"errors"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// hooks report connection events to presence. subject is that of roll calls.
func (p *presence) hooks(subject string) natsconn.Hooks {
	return natsconn.Hooks{
		Disconnected: func(*nats.Conn, error) {
			p.interrupted.Store(true)
			p.forbidden.Store(false) // the next server may permit it
		},
		Error: func(_ *nats.Conn, err error) {
			var denied *natsconn.PermissionError
			if errors.As(err, &denied) && denied.Subject == subject {
				p.forbidden.Store(true)
			}
		},
	}
}

// sendRollCalls asks workers for heartbeats until the collector stops. A round trip each second shows that the server
// works: a connection to one that hangs looks fine for a long time.
func (c *Collector) sendRollCalls() {
	w, p := c.writer, &c.writer.presence
	defer p.listening.Store(false)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	call := wire.RollCall{Collector: w.self.id.Run}
	var called time.Time
	for {
		busy := int(p.busy.Load())
		due := time.Since(called) > wire.HeartbeatEvery-time.Second/2 || busy > 2*call.Busy+8 || call.Busy > 2*busy+8
		if due && c.conn.IsConnected() && !p.forbidden.Load() {
			call.Busy, called = busy, time.Now()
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

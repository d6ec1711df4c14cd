package sender

import (
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// Heartbeat says that the run is alive, unless a recent message has. Call it while no batch is in flight.
func (s *Sender) Heartbeat() {
	if s.acked.Last == 0 || time.Since(s.published) < wire.HeartbeatQuiet {
		return
	}
	header := nats.Header{wire.HeaderName: {string(wire.Heartbeat(s.acked).AppendHeader(nil))}}
	if s.link.nc.PublishMsg(&nats.Msg{Subject: s.subject, Header: header}) == nil { // otherwise the next one is tried
		s.published = time.Now()
	}
}

// KeepConnected replaces a connection that is closed for good. Without it an idle worker would hear no roll call.
func (s *Sender) KeepConnected() {
	if s.link.nc.IsClosed() {
		_ = s.link.connect() // the next batch reports a failure
	}
}

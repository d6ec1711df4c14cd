package consumer

import (
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// connect opens the connection of a source. If cfg.Diagnostics gets a warning of an outage, it also gets its end.
func connect(cfg Config, hooks natsconn.Hooks) (*nats.Conn, error) {
	outage := outagelog.NewTracker(cfg.Diagnostics)
	onConnected := hooks.Connected
	hooks.Connected = func(nc *nats.Conn) {
		outage.End(natsconn.MsgOutageOver)
		onConnected(nc)
	}
	return natsconn.Connect(cfg.NATS, outage.Logger(), hooks)
}

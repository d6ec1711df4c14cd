package publisher

import (
	"errors"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A connectionFailure is an error of the connection that keeps records from being acknowledged.
type connectionFailure struct {
	err       error
	delivered uint64 // deliveredCount at that time
}

// recordConnectionError keeps err if it is a failed attempt to connect, or a denial of the records' subject or the inbox.
func (p *Publisher) recordConnectionError(err error) {
	blocksDelivery := !p.connected.Load()
	if denied, ok := errors.AsType[*natsconn.PermissionError](err); ok {
		isInbox := denied.Action == "subscribe to" && denied.Subject != wire.LevelsSubject(p.cfg.Prefix)
		blocksDelivery = isInbox || denied.Subject == wire.Subject(p.cfg.Prefix, p.id.App, p.id.Worker)
	}
	if blocksDelivery {
		p.connectionFailure.Store(&connectionFailure{err: err, delivered: p.deliveredCount()})
	}
}

// connectionError returns the last such error, or nil if a connection or an acknowledgement has followed it. The server can
// grant a permission without a reconnect.
func (p *Publisher) connectionError() error {
	if failure := p.connectionFailure.Load(); failure != nil && failure.delivered == p.deliveredCount() {
		return failure.err
	}
	return nil
}

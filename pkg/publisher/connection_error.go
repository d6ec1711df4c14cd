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
func (r *run) recordConnectionError(err error) {
	blocksDelivery := !r.connected.Load()
	if denied, ok := errors.AsType[*natsconn.PermissionError](err); ok {
		isInbox := denied.Action == "subscribe to" && denied.Subject != wire.LevelsSubject(r.cfg.Prefix)
		blocksDelivery = isInbox || denied.Subject == wire.Subject(r.cfg.Prefix, r.id.App, r.id.Worker)
	}
	if blocksDelivery {
		r.connectionFailure.Store(&connectionFailure{err: err, delivered: r.deliveredCount()})
	}
}

// connectionError returns the last such error, or nil if a connection or an acknowledgement has followed it. The server can
// grant a permission without a reconnect.
func (r *run) connectionError() error {
	if failure := r.connectionFailure.Load(); failure != nil && failure.delivered == r.deliveredCount() {
		return failure.err
	}
	return nil
}

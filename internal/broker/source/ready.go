package source

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
)

// untilReady calls try until it succeeds: once a second, and when the connection changes. It gives up when ctx ends,
// the connection is closed for good, the user may not use the subject, or try refuses a stream: waiting changes none
// of these.
func untilReady(ctx context.Context, nc *nats.Conn, subject string, try func(context.Context) error) error {
	changed := nc.StatusChanged(nats.CONNECTED, nats.CLOSED)
	defer nc.RemoveStatusListener(changed)
	for {
		err := nats.ErrDisconnected
		if nc.IsConnected() {
			if err = try(ctx); err == nil {
				return nil
			}
		}
		var refused *RefusedError
		switch last := nc.LastError(); {
		case errors.As(err, &refused):
			return err
		case errors.Is(last, nats.ErrPermissionViolation) && strings.Contains(last.Error(), subject):
			return last
		case nc.IsClosed():
			return errors.Join(nats.ErrConnectionClosed, last)
		case ctx.Err() != nil:
			return errors.Join(ctx.Err(), err, last)
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

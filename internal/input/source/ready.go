package source

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// retryUntilReady retries try until it succeeds: once a second, and whenever the connection's status changes. It gives up when ctx
// ends, the connection is permanently closed, the user may not use the subject, or try returns a permanent error.
func retryUntilReady(ctx context.Context, nc *nats.Conn, subject string, try func(context.Context) error) error {
	changed := nc.StatusChanged(nats.CONNECTED, nats.CLOSED)
	defer nc.RemoveStatusListener(changed)
	wait := natsconn.NewWait(nc)
	for {
		err := nats.ErrDisconnected
		if nc.IsConnected() {
			err = try(ctx)
			if err == nil {
				return nil
			}
		}
		switch last := nc.LastError(); {
		case isPermanent(err):
			return err
		case permissionError(nc, subject) != nil:
			return last
		case nc.IsClosed():
			return errors.Join(nats.ErrConnectionClosed, last)
		}
		wait.Failed(ctx, err)
		if ctx.Err() != nil {
			return wait.Err(ctx)
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

// isPermanent reports whether an error is permanent: it lasts until a setting is changed.
func isPermanent(err error) bool {
	return errors.As(err, new(*RefusedError)) || errors.As(err, new(*ConflictError)) || errors.As(err, new(setupError))
}

// permissionError returns the connection's last error if it is a permission violation that mentions the subject.
func permissionError(nc *nats.Conn, subject string) error {
	if last := nc.LastError(); errors.Is(last, nats.ErrPermissionViolation) && strings.Contains(last.Error(), subject) {
		return last
	}
	return nil
}

// roundTrip waits until the server has handled everything sent so far, and everything that it sent earlier has arrived. It
// times out after a second, because nats.go would wait for the next connection if this one is lost.
func roundTrip(ctx context.Context, nc *nats.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return nc.FlushWithContext(ctx)
}

// goroutineGroup is a group of goroutines that are stopped together.
type goroutineGroup struct {
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func (g *goroutineGroup) start(all ...func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	g.cancel = cancel
	for _, task := range all {
		g.running.Go(func() { task(ctx) })
	}
}

func (g *goroutineGroup) stop() {
	if g.cancel != nil {
		g.cancel()
	}
	g.running.Wait()
}

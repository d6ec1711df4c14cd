package source

import (
	"context"
	"errors"
	"strings"
	"sync"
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
		switch last := nc.LastError(); {
		case final(err):
			return err
		case denied(nc, subject) != nil:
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

// final reports whether an error stays until somebody changes a setting.
func final(err error) bool {
	return errors.As(err, new(*RefusedError)) || errors.As(err, new(*TakenError)) || errors.As(err, new(setupError))
}

// denied returns the connection's last error if it is a permission violation that mentions the subject.
func denied(nc *nats.Conn, subject string) error {
	if last := nc.LastError(); errors.Is(last, nats.ErrPermissionViolation) && strings.Contains(last.Error(), subject) {
		return last
	}
	return nil
}

// roundTrip returns when the server has handled everything sent before, and everything that it sent before has
// arrived. It waits a second at most: nats.go would wait for the next connection when this one is lost.
func roundTrip(ctx context.Context, nc *nats.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return nc.FlushWithContext(ctx)
}

// pause reports false when ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// tasks are goroutines that end together.
type tasks struct {
	end     context.CancelFunc
	running sync.WaitGroup
}

func (t *tasks) begin(all ...func(context.Context)) {
	ctx, end := context.WithCancel(context.Background())
	t.end = end
	for _, task := range all {
		t.running.Go(func() { task(ctx) })
	}
}

func (t *tasks) stop() {
	if t.end != nil {
		t.end()
	}
	t.running.Wait()
}

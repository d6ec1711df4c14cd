package otlpin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// replaceDelay is the pause before each attempt to replace a closed connection.
const replaceDelay = time.Second

// A link is the input's connection to NATS. It replaces one that nats.go has closed for good, as after "Maximum Payload
// Violation". That must not wait for a request: a load balancer sends none to a collector that is not ready.
type link struct {
	config     Config
	payload    natsconn.PayloadWatch
	inbox      atomic.Pointer[inbox] // of the current connection
	replaceErr atomic.Pointer[error] // of the last attempt to replace it

	ctx       context.Context // until close
	cancel    context.CancelFunc
	replacing sync.WaitGroup
}

func newLink(c Config) (*link, error) {
	l := &link{config: c}
	l.config.NATS = natsconn.WithAbsolutePaths(c.natsConfig())
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l, l.connect()
}

func (l *link) connect() error {
	closed := make(chan struct{})
	hooks := natsconn.Hooks{Closed: func(*nats.Conn) { close(closed) }, Payload: &l.payload}
	nc, err := natsconn.Connect(l.config.NATS, l.config.Diagnostics, hooks)
	if err != nil {
		return err
	}
	in, err := newInbox(nc)
	if err != nil {
		natsconn.Close(nc)
		return err
	}
	natsconn.AwaitLimits(nc)
	l.inbox.Store(in)
	l.replaceErr.Store(nil)
	l.replacing.Go(func() { l.replaceAfter(closed) })
	return nil
}

func (l *link) replaceAfter(closed <-chan struct{}) {
	select {
	case <-closed:
	case <-l.ctx.Done():
		return
	}
	for backoff.Wait(l.ctx, replaceDelay) {
		err := l.connect()
		if err == nil {
			return
		}
		l.replaceErr.Store(&err) // a credentials file may be missing, for example
	}
}

func (l *link) conn() *nats.Conn { return l.inbox.Load().nc }

// err returns why no request can succeed, or nil. It is nil after close.
func (l *link) err() error {
	nc := l.conn()
	switch {
	case l.ctx.Err() != nil:
		return nil
	case nc.IsConnected():
		return natsconn.SubscriptionErr(nc)
	}
	cause := nc.LastError()
	if err := l.replaceErr.Load(); err != nil {
		cause = *err
	}
	if cause == nil {
		return errNotConnected
	}
	return fmt.Errorf("%w: %w", errNotConnected, cause)
}

var errNotConnected = errors.New("there is no connection to NATS")

func (l *link) close() {
	l.cancel()
	l.replacing.Wait()
	natsconn.Close(l.conn())
}

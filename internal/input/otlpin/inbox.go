package otlpin

import (
	"context"
	"crypto/rand"
	"sync"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// An inbox makes NATS requests that may get several replies; nats.Conn.Request sees only the first. All requests share one
// subscription, because a server may limit their number.
type inbox struct {
	nc     *nats.Conn
	prefix string // of the reply subjects

	mu      sync.Mutex
	pending map[string]pendingRequest // by reply subject
}

type pendingRequest struct {
	accept   func(*nats.Msg) bool
	accepted chan struct{}
}

// newInbox subscribes until nc is closed.
func newInbox(nc *nats.Conn) (*inbox, error) {
	in := &inbox{nc: nc, prefix: nc.NewInbox() + ".", pending: map[string]pendingRequest{}}
	natsconn.Require(nc, natsconn.Inboxes)
	_, err := nc.Subscribe(in.prefix+"*", in.dispatch)
	return in, err
}

// request publishes data, and passes each reply to accept until that returns true or ctx ends. accept must not block. It is
// not called after request has returned.
func (in *inbox) request(ctx context.Context, subject string, data []byte, accept func(*nats.Msg) bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := natsconn.SubscriptionErr(in.nc); err != nil {
		return err // each retry would be written, and none acknowledged
	}
	replyTo := in.prefix + rand.Text()
	accepted := make(chan struct{})
	in.mu.Lock()
	in.pending[replyTo] = pendingRequest{accept, accepted}
	in.mu.Unlock()
	defer func() {
		in.mu.Lock()
		defer in.mu.Unlock()
		delete(in.pending, replyTo)
	}()
	if err := in.nc.PublishRequest(subject, replyTo, data); err != nil {
		return err
	}
	select {
	case <-accepted:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (in *inbox) dispatch(reply *nats.Msg) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if r, ok := in.pending[reply.Subject]; ok && r.accept(reply) {
		delete(in.pending, reply.Subject)
		close(r.accepted)
	}
}

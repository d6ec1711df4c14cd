package consumer

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// A live reader needs only to get the stream's info, create a consumer and pull from it. If its role forbids what a
// checkpoint takes, it continues without one, through an ephemeral consumer.

// A permission is assumed until the server denies it. The server does that asynchronously, and leaves the request
// unanswered.
type permission struct {
	ctx  context.Context // until it is denied
	deny context.CancelFunc
}

func newPermission() permission {
	ctx, deny := context.WithCancel(context.Background())
	return permission{ctx: ctx, deny: deny}
}

func (p permission) isDenied() bool { return p.ctx.Err() != nil }

// bind returns a context that ends with ctx, or when the permission is denied. The caller must end ctx.
func (p permission) bind(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(p.ctx, cancel)
	context.AfterFunc(ctx, func() { stop() })
	return ctx
}

// ackAndWait sends a live reader's first acknowledgement. It waits for the answer, so that a denial is logged once and
// not for each prefetched message.
func (f *feed) ackAndWait(m jetstream.Msg) error {
	ctx, cancel := context.WithTimeout(f.checkpointCtx, time.Second)
	defer cancel()
	return m.DoubleAck(ctx)
}

// onError records what the server has denied a live reader.
func (s *streamSource) onError(_ *nats.Conn, err error) {
	denied, ok := errors.AsType[*natsconn.PermissionError](err)
	if !ok || s.cfg.Durable != "" || s.cfg.Group != "" {
		return
	}
	if strings.Contains(denied.Subject, ".API.CONSUMER.DELETE.") {
		s.deleting.deny()
	}
	isAck := strings.HasPrefix(denied.Subject, "$JS.ACK.")
	isInfo := strings.Contains(denied.Subject, ".API.CONSUMER.INFO.")
	if (isAck || isInfo) && !s.checkpointing.isDenied() {
		s.checkpointing.deny()
		s.cfg.Diagnostics.Warn("reading continues, but may miss records after a pause: "+
			"allow this user to publish to $JS.ACK and $JS.API.CONSUMER.INFO for the stream", "stream", s.cfg.Stream)
	}
}

package source

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// Direct is the Source of direct delivery, which stores nothing. It uses one subscription, or one per app, because core NATS
// keeps a publisher's messages in order only within one subscription.
type Direct struct {
	nc       *nats.Conn
	prefix   string
	subjects []string
	annotate func(*Message) // nil without partitions
	queue    *Queue
	subs     []*nats.Subscription

	backlog  *Stream     // the stream that stream delivery may have left; nil skips the check
	draining atomic.Bool // backlog is being read
}

// NewDirect returns a source of the messages under the prefix, from the given apps or from all.
func NewDirect(nc *nats.Conn, prefix string, q *Queue, apps ...string) *Direct {
	return &Direct{nc: nc, prefix: prefix, subjects: Subjects(prefix, apps), queue: q}
}

// WithBacklog makes Start drain and close a stream before it subscribes.
func (d *Direct) WithBacklog(backlog *Stream) *Direct {
	d.backlog = backlog
	return d
}

// replySubject returns the subject for the reply to m, or "" if it is unsafe. The publisher chooses it, and the collector has
// permissions that the publisher lacks. A reply under the log's own subjects would come back as another worker's record, and
// one under $ would be a request to the server.
func (d *Direct) replySubject(m *nats.Msg) string {
	if strings.HasPrefix(m.Reply, d.prefix+".") || strings.HasPrefix(m.Reply, "$") || strings.HasPrefix(m.Reply, "_handover.") {
		return ""
	}
	return m.Reply
}

// Start implements Source. It subscribes only after draining the stream, whose messages are older.
func (d *Direct) Start(ctx context.Context, at Position) error {
	if d.backlog != nil {
		d.draining.Store(true)
		if err := d.backlog.DrainAndClose(ctx, at); err != nil {
			return err
		}
		d.draining.Store(false)
	}
	return d.subscribeAll(ctx, d.subjects)
}

// subscribeAll subscribes to all of the subjects or to none.
func (d *Direct) subscribeAll(ctx context.Context, subjects []string) error {
	before := len(d.subs)
	for _, subject := range subjects {
		if err := d.subscribe(ctx, subject); err != nil {
			for _, sub := range d.subs[before:] {
				_ = sub.Unsubscribe()
			}
			d.subs = d.subs[:before]
			return fmt.Errorf("subscribe to %s: %w", subject, err)
		}
	}
	return nil
}

func (d *Direct) subscribe(ctx context.Context, subject string) error {
	natsconn.Require(d.nc, subject)
	sub, err := d.nc.Subscribe(subject, func(m *nats.Msg) {
		next := NewMessage(m.Subject, m.Header, m.Data)
		next.Reply = d.replySubject(m)
		if d.annotate != nil {
			d.annotate(&next)
		}
		d.queue.Push(next)
	})
	if err != nil {
		return err
	}
	d.subs = append(d.subs, sub)
	// The queue has its own limit, and distinguishes the messages that will be resent.
	if err := sub.SetPendingLimits(-1, -1); err != nil {
		return err
	}
	quoted := `"` + subject + `"` // a claim's subject ends in it too
	return retryUntilReady(ctx, d.nc, quoted, func(ctx context.Context) error {
		err := roundTrip(ctx, d.nc)
		// If the server refuses the subscription, its error arrives before the round trip ends.
		if last := permissionError(d.nc, quoted); err == nil && last != nil {
			return last
		}
		return err
	})
}

// FlushReplies implements Source. Without a connection there is nothing to wait for: publishers resend unacknowledged batches.
func (d *Direct) FlushReplies(ctx context.Context) error {
	for d.nc.IsConnected() {
		if err := roundTrip(ctx, d.nc); err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("wait for the server: %w", ctx.Err())
		}
	}
	return nil
}

// OnCommit implements Source. A lost acknowledgement is harmless: the publisher retries, and is acknowledged again.
func (d *Direct) OnCommit(messages []Message, replies []Reply) {
	if d.draining.Load() {
		d.backlog.OnCommit(messages, nil)
	}
	for _, a := range replies {
		_ = d.nc.Publish(a.Subject, a.Data)
	}
}

// Rewind implements Source. Publishers resend their batches, so only foreign messages go back into the queue.
func (d *Direct) Rewind(messages []Message, at Position) {
	if d.draining.Load() {
		d.backlog.Rewind(messages, at)
		return
	}
	var foreign []Message
	for _, m := range messages {
		if !m.Redeliverable() {
			foreign = append(foreign, m)
		}
	}
	d.queue.pushFront(foreign)
}

// Stop implements Source.
func (d *Direct) Stop(ctx context.Context) error {
	if d.backlog != nil {
		_ = d.backlog.Stop(ctx)
	}
	if d.nc.IsClosed() {
		return nil // nothing more can arrive
	}
	// Drain asks the server to stop sending. After the round trip nothing is in flight, and after the barrier the callback has
	// handled every message. Drain alone guarantees neither.
	for _, sub := range d.subs {
		_ = sub.Drain()
	}
	if err := d.FlushReplies(ctx); err != nil {
		return fmt.Errorf("unsubscribe: %w", err)
	}
	delivered := make(chan struct{})
	if err := d.nc.Barrier(func() { close(delivered) }); err != nil {
		return nil // closed meanwhile
	}
	select {
	case <-delivered:
		for _, sub := range d.subs {
			_ = sub.Unsubscribe() // faster than waiting for Drain
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("unsubscribe: %w", ctx.Err())
	}
}

// CatchUp implements Source.
func (d *Direct) CatchUp(context.Context) error { return nil }

// Stats implements Source.
func (d *Direct) Stats() *StreamStats { return nil }

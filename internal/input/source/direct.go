package source

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/nats-io/nats.go"
)

// Direct is delivery without a store: one subscription, or one for each app, because core NATS keeps the
// order of a publisher's messages within one subscription only.
type Direct struct {
	nc       *nats.Conn
	prefix   string
	subjects []string
	stamp    func(*Message) // nil without partitions
	queue    *Queue
	subs     []*nats.Subscription

	backlog  *Stream     // what stream delivery has left; nil: nobody looks for it
	draining atomic.Bool // it is being read
}

// NewDirect makes a source of what is published under the prefix, by all apps or by some.
func NewDirect(nc *nats.Conn, prefix string, q *Queue, apps ...string) *Direct {
	return &Direct{nc: nc, prefix: prefix, subjects: Subjects(prefix, apps), queue: q}
}

// After has Start first read what a stream holds, and close it.
func (d *Direct) After(backlog *Stream) *Direct {
	d.backlog = backlog
	return d
}

// replyTo is where the answer to m goes. The publisher chooses it, and the collector may publish where the publisher
// may not: an answer under the log's own subjects would come back as another worker's record, and one under $ would be
// a request to the server.
func (d *Direct) replyTo(m *nats.Msg) string {
	if strings.HasPrefix(m.Reply, d.prefix+".") || strings.HasPrefix(m.Reply, "$") || strings.HasPrefix(m.Reply, "_handover.") {
		return ""
	}
	return m.Reply
}

// Start implements Source. What comes by the subscription follows what the stream held: its publishers sent it later.
func (d *Direct) Start(ctx context.Context, at Position) error {
	if d.backlog != nil {
		d.draining.Store(true)
		if err := d.backlog.Finish(ctx, at); err != nil {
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
	sub, err := d.nc.Subscribe(subject, func(m *nats.Msg) {
		next := NewMessage(m.Subject, m.Header, m.Data)
		next.Reply = d.replyTo(m)
		if d.stamp != nil {
			d.stamp(&next)
		}
		d.queue.Push(next)
	})
	if err != nil {
		return err
	}
	d.subs = append(d.subs, sub)
	// The queue has a limit of its own, which knows what is sent again.
	if err := sub.SetPendingLimits(-1, -1); err != nil {
		return err
	}
	quoted := `"` + subject + `"` // a claim's subject ends in it too
	return untilReady(ctx, d.nc, quoted, func(ctx context.Context) error {
		err := roundTrip(ctx, d.nc)
		// The server refuses a subscription by an error that comes before the end of the round trip.
		if last := denied(d.nc, quoted); err == nil && last != nil {
			return last
		}
		return err
	})
}

// Flush implements Source. Without a server there is nothing to wait for: publishers send again what was not answered.
func (d *Direct) Flush(ctx context.Context) error {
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

// Committed implements Source. An answer that gets lost does no harm: the publisher sends its batch again, and is
// answered again.
func (d *Direct) Committed(messages []Message, answers []Answer) {
	if d.draining.Load() {
		d.backlog.Committed(messages, nil)
	}
	for _, a := range answers {
		_ = d.nc.Publish(a.To, a.Text)
	}
}

// Rewind implements Source. The publishers send their batches again by themselves; foreign messages are kept.
func (d *Direct) Rewind(messages []Message, at Position) {
	if d.draining.Load() {
		d.backlog.Rewind(messages, at)
		return
	}
	var foreign []Message
	for _, m := range messages {
		if !m.Resent() {
			foreign = append(foreign, m)
		}
	}
	d.queue.unshift(foreign)
}

// Stop implements Source.
func (d *Direct) Stop(ctx context.Context) error {
	if d.backlog != nil {
		_ = d.backlog.Stop(ctx)
	}
	if d.nc.IsClosed() {
		return nil // nothing arrives any more
	}
	// Drain tells the server to send no more; after the round trip nothing is on its way; and behind the
	// barrier the callback has seen all that came. Drain alone would prove nothing.
	for _, sub := range d.subs {
		_ = sub.Drain()
	}
	if err := d.Flush(ctx); err != nil {
		return fmt.Errorf("unsubscribe: %w", err)
	}
	delivered := make(chan struct{})
	if err := d.nc.Barrier(func() { close(delivered) }); err != nil {
		return nil // closed meanwhile
	}
	select {
	case <-delivered:
		for _, sub := range d.subs {
			_ = sub.Unsubscribe() // Drain would take its time
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("unsubscribe: %w", ctx.Err())
	}
}

// CatchUp implements Source.
func (d *Direct) CatchUp(context.Context) error { return nil }

// Stats implements Source.
func (d *Direct) Stats() *Stats { return nil }

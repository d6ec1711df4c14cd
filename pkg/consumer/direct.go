package consumer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// directSource reads what is published now.
//
//	connection ──> callback: check, what is new ──> queue ──> reader
//	hooks ─────────── interruptions ──────────────────┘
type directSource struct {
	cfg   Config
	nc    *nats.Conn
	subs  []*nats.Subscription
	queue *queue

	mu             sync.Mutex
	tracker        *tracker
	disconnectedAt time.Time                  // when the connection was lost
	dropped        map[*nats.Subscription]int // messages that nats.go had no room for, as reported so far
}

func newDirectSource(ctx context.Context, cfg Config) (source, error) {
	d := &directSource{cfg: cfg, queue: newQueue(cfg.Buffer), dropped: map[*nats.Subscription]int{}}
	d.tracker = newTracker(cfg.Prefix, cfg.Filter, cfg.Group != "", d.queue.push)
	subject := cfg.subject()
	wrap := func(err error) error { return fmt.Errorf("subscribe to %s: %w", subject, err) }

	refused := make(chan error, 1)
	hooks := d.hooks(refused)
	var err error
	d.nc, err = connect(cfg, hooks)
	if err != nil {
		return nil, err
	}
	err = d.subscribe(subject, false)
	if err == nil {
		err = awaitSubscription(ctx, d.nc, refused)
	}
	// Whether the server partitions is not known. A role may forbid this second subject where it does not.
	if mapped := cfg.partitionedSubject(); err == nil && mapped != subject {
		err = d.subscribe(mapped, true)
		if err == nil {
			err = awaitSubscription(ctx, d.nc, nil)
		}
	}
	if err != nil {
		natsconn.Close(d.nc)
		return nil, wrap(err)
	}
	return d, nil
}

// subscribe takes a subject. Where there are two, a message that matches both counts for the one that it is meant for.
func (d *directSource) subscribe(subject string, mapped bool) error {
	single := d.cfg.subject() == d.cfg.partitionedSubject()
	sub, err := d.nc.QueueSubscribe(subject, d.cfg.Group, func(m *nats.Msg) {
		if _, partition := wire.CutPartition(d.cfg.Prefix, m.Subject); single || mapped == (partition >= 0) {
			d.receive(m)
		}
	})
	if err != nil {
		return err
	}
	d.subs = append(d.subs, sub)
	// The queue has a limit of its own, which knows what is left out. This one is for a process that
	// does not get to run at all.
	return sub.SetPendingLimits(-1, max(d.cfg.Buffer, defaultBuffer))
}

// awaitSubscription waits until the server has the subscription; for the server itself first, if need be.
func awaitSubscription(ctx context.Context, nc *nats.Conn, refused <-chan error) error {
	changed := nc.StatusChanged(nats.CONNECTED, nats.CLOSED)
	defer nc.RemoveStatusListener(changed)
	wait := natsconn.NewWait(nc)
	for {
		err := nats.ErrDisconnected
		if nc.IsConnected() {
			bounded, cancel := context.WithTimeout(ctx, time.Minute) // nats.go insists on a deadline
			err = nc.FlushWithContext(bounded)
			cancel()
			if err == nil {
				// A refusal was sent before the answer to the flush, but its hook is called by another goroutine.
				if last := nc.LastError(); errors.Is(last, nats.ErrPermissionViolation) && refused != nil {
					return <-refused
				} else if errors.Is(last, nats.ErrMaxSubscriptionsExceeded) {
					return fmt.Errorf("raise max_subscriptions of the NATS server or account: %w", last)
				}
				return nil
			}
		}
		if nc.IsClosed() {
			return errors.Join(nats.ErrConnectionClosed, nc.LastError())
		}
		wait.Failed(ctx, err)
		select {
		case <-changed:
		case <-time.After(time.Second): // a round trip can fail without a change of status
		case <-ctx.Done():
			return wait.Err(ctx)
		}
	}
}

func (d *directSource) hooks(refused chan<- error) natsconn.Hooks {
	return natsconn.Hooks{
		Disconnected: func(*nats.Conn, error) {
			d.mu.Lock()
			defer d.mu.Unlock()
			if d.disconnectedAt.IsZero() {
				d.disconnectedAt = time.Now()
			}
		},
		Connected: func(*nats.Conn) {
			d.mu.Lock()
			defer d.mu.Unlock()
			if !d.disconnectedAt.IsZero() {
				outage := time.Since(d.disconnectedAt).Round(time.Millisecond)
				d.queue.push(item{gap: &Gap{
					Err: fmt.Errorf("not connected for %s: records published in that time were missed", outage),
				}})
			}
			d.disconnectedAt = time.Time{}
		},
		Error: func(_ *nats.Conn, err error) {
			var pe *natsconn.PermissionError
			if errors.As(err, &pe) && (pe.Subject == d.cfg.subject() || pe.Subject != d.cfg.partitionedSubject()) {
				select {
				case refused <- err:
				default:
				}
				d.queue.closeWithError(err)
			}
		},
		Closed: func(nc *nats.Conn) { d.queue.closeWithError(errors.Join(nats.ErrConnectionClosed, nc.LastError())) },
	}
}

// receive takes a message from the connection. It never waits for the reader.
func (d *directSource) receive(m *nats.Msg) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if n, err := m.Sub.Dropped(); err == nil && n > d.dropped[m.Sub] {
		dropped := english.Count(n-d.dropped[m.Sub], "message was", "messages were")
		d.queue.push(item{gap: &Gap{Err: fmt.Errorf("%s dropped because this consumer was too slow", dropped)}})
		d.dropped[m.Sub] = n
	}
	d.tracker.process(messageOf(m.Subject, m.Header, m.Data, time.Now()))
}

func messageOf(subject string, header nats.Header, data []byte, at time.Time) message {
	m := message{subject: subject, data: data, at: at}
	m.header, m.isBatch = decode.Header(header)
	m.isServerReply = !m.isBatch && decode.IsServerReply(header, data)
	return m
}

func (d *directSource) next(ctx context.Context) (item, error) { return d.queue.next(ctx) }

func (d *directSource) close() {
	d.queue.closeWithError(errClosed)
	natsconn.Close(d.nc)
}

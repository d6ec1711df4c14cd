package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/micro"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/collector"
)

// replyIdleTimeout is how long a request waits for a further reply. NATS does not report how many subscribers a request reached.
const replyIdleTimeout = 300 * time.Millisecond

// A lazyConn is a NATS connection that the first request opens.
type lazyConn struct {
	mu     sync.Mutex // held during a request, so that an asynchronous error can be attributed to it
	conn   *nats.Conn
	events chan error // connection errors; a nil event means connected
}

func (c *lazyConn) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil {
		c.conn.Close()
	}
}

func (c *lazyConn) connectLocked(ctx context.Context, cfg natsconn.Config) (err error) {
	for len(c.events) > 0 {
		<-c.events
	}
	if c.conn == nil || c.conn.IsClosed() {
		events := make(chan error, 16)
		notify := func(_ *nats.Conn, err error) {
			select {
			case events <- err:
			default:
			}
		}
		cfg.Name, c.events = "logbraid control", events
		hooks := natsconn.Hooks{Connected: func(nc *nats.Conn) { notify(nc, nil) }, Error: notify}
		c.conn, err = natsconn.Connect(cfg, slog.New(slog.DiscardHandler), hooks)
		if err != nil {
			return err
		}
	}
	for !c.conn.IsConnected() {
		select {
		case failure := <-c.events: // another server in the list may be reachable
			err = cmp.Or(failure, err)
		case <-ctx.Done():
			return cmp.Or(err, context.Cause(ctx))
		}
	}
	return nil
}

// A serviceError is a collector's refusal of a request.
type serviceError struct{ code, text string }

func (e *serviceError) Error() string { return e.text }

// requestMany sends one request and passes each reply to handle, which reports whether more replies are expected. It returns when
// ctx ends, or when no reply has arrived for replyIdleTimeout, plus MinAckWait if more are expected. No reply at all is an error.
func (c *Client) requestMany(
	ctx context.Context, subject string, request []byte, handle func(reply []byte) (expectMore bool, err error),
) error {
	b := &c.conn
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.connectLocked(ctx, c.NATS.NATS); err != nil {
		return err
	}
	replies := make(chan *nats.Msg, 4096)
	sub, err := b.conn.ChanSubscribe(b.conn.NewInbox(), replies)
	if err != nil {
		return err
	}
	defer func() { _ = sub.Unsubscribe() }()
	if err := b.conn.PublishRequest(subject, sub.Subject, request); err != nil {
		return natsconn.ExplainDisconnected(err)
	}
	var idleTimeout <-chan time.Time // nil until the first reply
	for {
		select {
		case m := <-replies:
			if m.Header.Get("Status") == "503" {
				return fmt.Errorf("%w for the prefix %q on this NATS server", status.ErrNotRunning, c.prefix())
			}
			if message := m.Header.Get(micro.ErrorHeader); message != "" {
				return &serviceError{m.Header.Get(micro.ErrorCodeHeader), message}
			}
			expectMore, err := handle(m.Data)
			if err != nil {
				return err
			}
			idleTimeout = time.After(replyIdleTimeout)
			if expectMore {
				idleTimeout = time.After(MinAckWait + replyIdleTimeout) // a collector may wait that long for its workers
			}
		case err := <-b.events:
			if errors.Is(err, nats.ErrPermissionViolation) {
				return err
			}
		case <-idleTimeout:
			return nil
		case <-ctx.Done():
			if idleTimeout != nil {
				return nil
			}
			return fmt.Errorf("no reply on %s: %w", subject, context.Cause(ctx))
		}
	}
}

func (c *Client) prefix() string { return cmp.Or(c.NATS.Prefix, wire.DefaultPrefix) }

func (c *Client) statsOverNATS(ctx context.Context) (reports []status.Report, err error) {
	err = c.requestMany(ctx, c.prefix()+"-stats", nil, func(reply []byte) (bool, error) {
		var s collector.Stats
		if err := json.Unmarshal(reply, &s); err != nil {
			return false, fmt.Errorf("read stats: %w", err)
		}
		reports = append(reports, status.NewReport(s))
		return len(missingPartitions(reports)) > 0, nil
	})
	if err != nil {
		return nil, fmt.Errorf("ask the collector: %w", err)
	}
	slices.SortFunc(reports, func(a, b status.Report) int { return cmp.Or(cmp.Compare(a.Dir, b.Dir), cmp.Compare(a.Run, b.Run)) })
	return reports, nil
}

// missingPartitions lists the partitions that none of the reports covers.
func missingPartitions(reports []status.Report) (partitions []int) {
	total, covered := 0, map[int]bool{}
	for _, r := range reports {
		if p := r.Partitions; p != nil {
			total = max(total, p.Of)
			for _, n := range slices.Concat(p.Taken, p.Waiting) {
				covered[n] = true
			}
		}
	}
	for n := range total {
		if !covered[n] {
			partitions = append(partitions, n)
		}
	}
	return partitions
}

package sim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A delayedLink delays what the server sends by a round trip.
type delayedLink struct {
	*link
	roundTrip time.Duration
}

func (l delayedLink) InProcessConn() (net.Conn, error) {
	c, err := l.link.InProcessConn()
	if err != nil {
		return nil, err
	}
	delayed := &delayedConn{Conn: c, roundTrip: l.roundTrip}
	delayed.changed = sync.NewCond(&delayed.mu)
	go delayed.pump()
	return delayed, nil
}

type delayedConn struct {
	net.Conn
	roundTrip time.Duration

	mu       sync.Mutex
	changed  *sync.Cond
	received bytes.Buffer
	arrived  int // so many of its bytes may be read
	closed   bool
}

// pump does not delay the handshake, during which nats.go holds a mutex: waiting for that would stop the virtual clock.
func (c *delayedConn) pump() {
	var delay time.Duration
	chunk := make([]byte, 64<<10)
	for {
		n, err := c.Conn.Read(chunk)
		if err != nil {
			c.update(func() { c.closed = true })
			return
		}
		c.update(func() { c.received.Write(chunk[:n]) })
		time.AfterFunc(delay, func() { c.update(func() { c.arrived += n }) })
		if bytes.Contains(chunk[:n], []byte("PONG")) {
			delay = c.roundTrip
		}
	}
}

func (c *delayedConn) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	c.changed.Broadcast()
}

func (c *delayedConn) Read(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.arrived == 0 && !c.closed {
		c.changed.Wait()
	}
	if c.closed {
		return 0, io.EOF
	}
	n, err := c.received.Read(p[:min(len(p), c.arrived)])
	c.arrived -= n
	return n, err
}

func (w *world) distantConsumer(cfg consumer.Config, roundTrip time.Duration) (*consumer.Consumer, *link) {
	w.Helper()
	l := w.newLink()
	cfg.Delivery = "stream"
	cfg.NATS = natsserver.Config{InProcess: delayedLink{l, roundTrip}}
	c, err := consumer.Start(w.Context(), cfg)
	testutil.Must(w, err)
	w.closers = append(w.closers, func() { _ = c.Close() })
	return c, l
}

const farAway = 50 * time.Millisecond

var everything = time.Unix(0, 0)

// simulateBacklog runs a scenario with a stream that no collector reads or purges. It has the records 1 to n of the app
// etl, one in each message, and now and then one of the app web.
func simulateBacklog(t *testing.T, n int, scenario func(*world)) {
	simulate(t, "stream", "", func(w *world) {
		w.stopCollector()
		js := w.jetStream()
		for i := 1; i <= n; i++ {
			testutil.Value(js.Publish(w.Context(), "logs.etl.a", fmt.Appendf(nil, `{"msg":"row","n":%d}`, i)))
			if i%10 == 0 {
				testutil.Value(js.Publish(w.Context(), "logs.web.a", []byte("other")))
			}
		}
		scenario(w)
	})
}

// consumeWithDefaults returns how long Consume of nats.go takes for n messages.
func (w *world) consumeWithDefaults(n int) time.Duration {
	nc := testutil.Value(nats.Connect("", nats.InProcessServer(delayedLink{w.newLink(), farAway})))
	defer nc.Close()
	js := testutil.Value(jetstream.New(nc))
	c := testutil.Value(js.CreateConsumer(w.Context(), "LOGS", jetstream.ConsumerConfig{FilterSubject: "logs.etl.>"}))
	ctx, finish := context.WithCancel(w.Context())
	defer finish()
	began := time.Now()
	defer testutil.Value(c.Consume(func(m jetstream.Msg) {
		_ = m.Ack()
		n--
		if n == 0 {
			finish()
		}
	})).Stop()
	<-ctx.Done()
	return time.Since(began)
}

func TestDistantReadersPayNoRoundTripPerMessage(t *testing.T) {
	n := 1000
	if long.Thorough() {
		n = 12_000
	}
	simulateBacklog(t, n, func(w *world) {
		limit := 50 * farAway // for the requests to grow
		if long.Thorough() {
			limit = 2 * w.consumeWithDefaults(n)
		}
		for name, cfg := range map[string]consumer.Config{
			"live":                       {FilterExpr: "app=etl"},
			"durable":                    {FilterExpr: "app=etl", Durable: "all"},
			"durable, of one subject":    {Filter: onlyETL, Durable: "etl"},
			"group":                      {Filter: onlyETL, Group: "auto"},
			"group, with one long batch": {Filter: onlyETL, Group: "manual", ManualCommit: true},
		} {
			cfg.Since = everything
			c, _ := w.distantConsumer(cfg, farAway)
			began := time.Now()
			w.expectRecords(c, 1, n)
			if took := time.Since(began); took > limit {
				w.Errorf("%s: %d messages took %v, want at most %v", name, n, took, limit)
			}
			testutil.Must(w, c.Close())
		}
	})
}

// After a reconnect a reader looks for its last message, which takes several round trips.
func TestPurgeOfReadMessagesDuringReconnectIsNoGap(t *testing.T) {
	simulateBacklog(t, 1, func(w *world) {
		js := w.jetStream()
		stream := w.stream()
		c, link := w.distantConsumer(consumer.Config{Since: everything}, farAway)
		w.expectRecords(c, 1, 1)
		for n := 2; n <= 12; n++ {
			dials := link.dialCount()
			link.cut(0)
			var purging sync.WaitGroup
			purging.Go(func() {
				for link.dialCount() == dials {
					time.Sleep(farAway / 5)
				}
				time.Sleep(time.Duration(n) * farAway / 2)
				stored := testutil.Value(js.Publish(w.Context(), "logs.etl.a", fmt.Appendf(nil, `{"n":%d}`, n)))
				if err := stream.Purge(w.Context(), jetstream.WithPurgeSequence(stored.Sequence)); err != nil {
					w.Error(err)
				}
			})
			w.expectRecords(c, n, n)
			purging.Wait()
		}
	})
}

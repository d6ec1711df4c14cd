package publisher

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A capture is a minimal peer for a publisher: a server in this process, and a subscriber that stores and acknowledges
// records.
type capture struct {
	mu    sync.Mutex
	lines [][]byte
	last  map[string]uint64 // seq, by run
	held  chan struct{}     // nil, or closed when the subscriber may begin
}

// newCapture starts a publisher that sends to a capture.
func newCapture(t testing.TB, cfg Config) (*Publisher, *capture) {
	t.Helper()
	s := natsserver.Start(t, func(o *server.Options) { o.DontListen = true })
	nc := natsclient.Connect(t, "", nats.InProcessServer(s))

	c := &capture{last: map[string]uint64{}}
	if _, err := nc.Subscribe("logs.>", c.handle); err != nil {
		t.Fatal(err)
	}
	testutil.Must(t, natsclient.Flush(nc))
	cfg.NATS.InProcess = s
	cfg.CloseTimeout = cmp.Or(cfg.CloseTimeout, 2*time.Minute)
	if cfg.App == "" {
		cfg.App, cfg.Worker = "etl", "w1"
	}
	p, err := New(cfg)
	testutil.Must(t, err)
	t.Cleanup(func() { p.Close(context.Background()) })
	return p, c
}

func (c *capture) handle(m *nats.Msg) {
	b, err := wire.ParseBatch(m.Header.Get(wire.HeaderName))
	if err != nil {
		return
	}
	c.mu.Lock()
	held := c.held
	c.mu.Unlock()
	if held != nil {
		<-held
	}
	c.mu.Lock()
	for line := range bytes.Lines(m.Data) {
		// On a slow machine a batch is resent before its acknowledgement arrives.
		if tail, ok := jsonline.ScanTrailer(line); !ok || tail.Seq > c.last[b.Run] {
			c.lines = append(c.lines, bytes.Clone(line))
			c.last[b.Run] = tail.Seq
		}
	}
	c.mu.Unlock()
	_ = m.Respond(wire.AppendAck(nil, wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: b.Last}))
}

// hold pauses the subscriber for d. A test that then finds a record knows that the log call waited for it.
func (c *capture) hold(d time.Duration) { time.AfterFunc(d, c.holdUntil()) }

// holdUntil pauses the subscriber until release is called.
func (c *capture) holdUntil() (release func()) {
	held := make(chan struct{})
	c.mu.Lock()
	c.held = held
	c.mu.Unlock()
	return func() { close(held) }
}

// received returns the records received so far, decoded by encoding/json.
func (c *capture) received(t testing.TB) []map[string]any {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []map[string]any
	for _, line := range c.lines {
		if err := jsonline.Validate(bytes.TrimSuffix(line, []byte("\n"))); err != nil {
			t.Errorf("not a valid line: %v\n%s", err, line)
		}
		m := make(map[string]any)
		d := json.NewDecoder(bytes.NewReader(line))
		d.UseNumber()
		if err := d.Decode(&m); err != nil {
			t.Fatalf("got error %v, want a valid record: %s", err, line)
		}
		all = append(all, m)
	}
	return all
}

// records flushes p and returns what has arrived since the last call.
func (c *capture) records(t testing.TB, p *Publisher) []map[string]any {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	testutil.Must(t, p.Flush(ctx))
	all := c.received(t)
	c.mu.Lock()
	c.lines = nil
	c.mu.Unlock()
	return all
}

// one is like records, but expects exactly one.
func (c *capture) one(t testing.TB, p *Publisher) map[string]any {
	t.Helper()
	all := c.records(t, p)
	if len(all) != 1 {
		t.Fatalf("%d records, want 1: %v", len(all), all)
	}
	return all[0]
}

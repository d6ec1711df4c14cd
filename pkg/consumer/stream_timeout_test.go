package consumer

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	slowLinkRate = 50_000 // bytes per second

	shippedWriteDeadline = 2 * time.Second // of nats.conf and the embedded master
	raisedWriteDeadline  = 2 * time.Minute
)

// A slowLink connects consumers to a server in virtual time.
type slowLink struct {
	*testing.T
	server     *server.Server
	worker     *sender
	silent     atomic.Bool // nothing from the server arrives
	losesPulls atomic.Bool
	warnings   testutil.Buffer
}

// withSlowLink runs a test in a process of its own: nats.go pools its timers, which must not enter or leave a synctest bubble.
func withSlowLink(t *testing.T, writeDeadline time.Duration, test func(*slowLink)) {
	if os.Getenv("TEST_SLOW_LINK") == "" {
		child := testutil.Self("TEST_SLOW_LINK=1")
		child.Args = append(child.Args, "-test.run="+t.Name()+"$", "-test.timeout="+testutil.Timeout.String())
		if output, err := child.CombinedOutput(); err != nil {
			t.Errorf("%v:\n%s", err, output)
		}
		return
	}
	synctest.Test(t, func(t *testing.T) {
		s := testutil.Value(server.NewServer(&server.Options{
			DontListen: true, NoSigs: true, JetStream: true, StoreDir: t.TempDir(), WriteDeadline: writeDeadline,
		}))
		s.Start()
		nc := natsclient.Connect(t, "", nats.InProcessServer(s))
		t.Cleanup(func() {
			nc.Close()
			s.Shutdown()
			time.Sleep(time.Hour) // for the goroutines that wait for a timer
		})
		l := &slowLink{T: t, server: s}
		l.worker = &sender{t: t, nc: nc, id: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}, at: time.Now()}
		config := jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}, Storage: jetstream.MemoryStorage}
		testutil.Value(natsclient.JetStream(nc).CreateStream(t.Context(), config))
		test(l)
	})
}

func (l *slowLink) InProcessConn() (net.Conn, error) {
	conn, err := l.server.InProcessConn()
	return &slowConn{Conn: conn, link: l}, err
}

type slowConn struct {
	net.Conn
	link *slowLink
	owed int // bytes that were read without a delay
}

func (c *slowConn) Read(p []byte) (int, error) {
	const chunk = 5000 // more than a handshake, during which nats.go holds a mutex and virtual time cannot advance
	if c.owed >= chunk {
		time.Sleep(time.Duration(c.owed) * time.Second / slowLinkRate)
		c.owed = 0
	}
	for {
		n, err := c.Conn.Read(p[:min(len(p), chunk)])
		if err != nil {
			c.link.silent.Store(false) // for the next handshake
		}
		if !c.link.silent.Load() {
			c.owed += n
			return n, err
		}
	}
}

func (c *slowConn) Write(p []byte) (int, error) {
	if c.link.losesPulls.Load() { // the server ignores a request whose reply subject has no subscriber
		if head, rest, ok := bytes.Cut(p, []byte(".MSG.NEXT.")); ok {
			p = bytes.Join([][]byte{head, bytes.Replace(rest, []byte("_INBOX"), []byte("_OTHER"), 1)}, []byte(".MSG.NEXT."))
			c.link.losesPulls.Store(false)
		}
	}
	return c.Conn.Write(p)
}

func (l *slowLink) start(cfg Config) *Consumer {
	cfg.NATS.InProcess = l
	cfg.Delivery = "stream"
	cfg.Since = time.Unix(0, 0)
	cfg.Diagnostics = slog.New(slog.NewTextHandler(&l.warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	c := testutil.Value(Start(l.Context(), cfg))
	l.Cleanup(func() { c.Close() })
	return c
}

// expect reads the seqs first to last.
func (l *slowLink) expect(c *Consumer, first, last uint64, within time.Duration) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), within)
	defer cancel()
	for rec, err := range c.Records(ctx) {
		if err != nil || rec.Seq != first {
			l.Fatalf("got %s, want seq %d", describe(rec, err), first)
		}
		if first == last {
			return
		}
		first++
	}
	l.Fatalf("seq %d did not arrive within %v; warnings:\n%s", first, within, l.warnings.String())
}

func TestSlowLinkAdvancesEachKindOfReader(t *testing.T) {
	const perMessage = 6000 // nearly 1 MiB
	for name, cfg := range map[string]Config{
		"live":               {},
		"durable":            {Durable: "d"},
		"durable committing": {Durable: "d", ManualCommit: true},
		"group":              {Group: "g"},
		"group committing":   {Group: "g", ManualCommit: true},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowLink(t, raisedWriteDeadline, func(l *slowLink) {
				for i := range uint64(4) {
					l.worker.store(span(i*perMessage+1, (i+1)*perMessage)...)
				}
				c := l.start(cfg)
				l.expect(c, 1, 2*perMessage, 70*time.Second) // a member may get the first message twice
				if cfg.durableName() != "" {
					testutil.Must(l, c.Commit(l.Context()))
					c.Close()
					c = l.start(cfg)
				}
				l.expect(c, 2*perMessage+1, 3*perMessage, 30*time.Second)
				if got := l.warnings.String(); got != "" {
					l.Errorf("got warnings, want none:\n%s", got)
				}
			})
		})
	}
}

// The link has no socket buffer, so each pull request must fit into the deadline.
func TestSlowLinkCarriesSmallMessagesWithTheShippedDeadline(t *testing.T) {
	const records = 8400
	for name, c := range map[string]struct {
		cfg        Config
		perMessage uint64
	}{
		"live 4 KiB":     {Config{}, 25},
		"live 64 KiB":    {Config{}, 420},
		"durable 64 KiB": {Config{Durable: "d"}, 420},
		"group 4 KiB":    {Config{Group: "g"}, 25},
		"group 64 KiB":   {Config{Group: "g"}, 420},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowLink(t, shippedWriteDeadline, func(l *slowLink) {
				for first := uint64(1); first <= records; first += c.perMessage {
					l.worker.store(span(first, first+c.perMessage-1)...)
				}
				l.expect(l.start(c.cfg), 1, records, 40*time.Second)
				if got := l.server.NumSlowConsumers(); got != 0 {
					l.Errorf("the server disconnected the reader %d times, want 0", got)
				}
			})
		})
	}
}

func TestSlowLinkThatFallsSilentIsNoticed(t *testing.T) {
	withSlowLink(t, raisedWriteDeadline, func(l *slowLink) {
		l.worker.store(1)
		l.worker.store(span(2, 6000)...)
		c := l.start(Config{Durable: "d", ManualCommit: true})
		l.expect(c, 1, 1, time.Second)
		time.Sleep(3 * time.Second) // within the large message
		l.silent.Store(true)
		began := time.Now()
		if err := c.Commit(l.Context()); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) > checkpointTimeout {
			l.Errorf("Commit returned %v after %v, want a timeout after %v", err, time.Since(began), checkpointTimeout)
		}
		time.Sleep(11*time.Second - time.Since(began))
		if got := l.warnings.String(); !strings.Contains(got, "stale connection") {
			l.Errorf("got the warnings %q, want a stale connection", got)
		}
		l.expect(c, 2, 6000, 30*time.Second)
		if got := l.warnings.String(); strings.Count(got, `level=INFO msg="connected to NATS; the outage is over"`) != 1 {
			l.Errorf("got the diagnostics %q, want the end of the outage once", got)
		}
	})
}

// The replies to other requests keep arriving, and must not count as heartbeats.
func TestSlowLinkThatLosesAPullIsNoticed(t *testing.T) {
	withSlowLink(t, raisedWriteDeadline, func(l *slowLink) {
		l.worker.store(1)
		l.losesPulls.Store(true)
		c := l.start(Config{})
		began := time.Now()
		l.expect(c, 1, 1, 6*time.Second)
		if waited := time.Since(began); waited < 2*heartbeatInterval {
			l.Errorf("the record came after %v, want the first pull to be lost", waited)
		}
	})
}

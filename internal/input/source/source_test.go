package source

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// connect returns a NATS server in this process and a connection to it.
func connect(t *testing.T) (*server.Server, *nats.Conn) {
	t.Helper()
	s := natsserver.Start(t, func(o *server.Options) { o.JetStream, o.StoreDir = true, t.TempDir() })
	nc := natsclient.Connect(t, s.ClientURL(), nats.MaxReconnects(-1))
	return s, nc
}

// What was published before Stop is in the queue after it.
func TestStopQueuesReceivedMessages(t *testing.T) {
	_, nc := connect(t)
	d := NewDirect(nc, "logs", NewQueue(1<<30))
	testutil.Must(t, d.Start(t.Context(), Position{}))
	const n = 5000
	d.queue.mu.Lock() // messages stay in the subscription
	for i := range n {
		testutil.Must(t, nc.Publish("logs.etl.x", fmt.Append(nil, i)))
	}
	stopped := make(chan error, 1)
	go func() { stopped <- d.Stop(t.Context()) }()
	testutil.Until(t, "it unsubscribes", func() bool { return !d.subs[0].IsValid() || d.subs[0].IsDraining() })
	d.queue.mu.Unlock()
	testutil.Must(t, <-stopped)
	if s := d.queue.Stats(); s.Messages != n || s.NonRedeliverable != n {
		t.Errorf("%+v", s)
	}
}

// If the server stops while the last acknowledgements are flushed, FlushReplies returns: no publisher waits for them any more.
func TestFlushRepliesReturnsOnDisconnect(t *testing.T) {
	s, nc := connect(t)
	d := NewDirect(nc, "logs", NewQueue(1<<30))
	go s.Shutdown()
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	for nc.IsConnected() {
		testutil.Must(t, d.FlushReplies(ctx))
	}
	testutil.Must(t, d.FlushReplies(ctx))
}

// A publisher chooses its reply subject. It must not use the collector to publish where it could not itself.
func TestRepliesGoToInboxesOnly(t *testing.T) {
	d := &Direct{prefix: "logs"}
	for reply, want := range map[string]string{
		"_INBOX.x.y": "_INBOX.x.y", "_INBOX_w3.1": "_INBOX_w3.1", "logsx.y": "logsx.y",
		"logs.etl.w2": "", "$JS.API.STREAM.DELETE.LOGS": "", "$SYS.REQ.SERVER.PING": "", "": "",
	} {
		if got := d.replySubject(&nats.Msg{Reply: reply}); got != want {
			t.Errorf("%q: %q, want %q", reply, got, want)
		}
	}
}

// hookedJetStream lets a test act right before the reading consumer is created.
type hookedJetStream struct {
	jetstream.JetStream
	do func()
}

func (b hookedJetStream) CreateConsumer(ctx context.Context, stream string, cfg jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	if !cfg.HeadersOnly {
		b.do()
	}
	return b.JetStream.CreateConsumer(ctx, stream, cfg)
}

// A stream that is recreated after its lookup is not read from the log's position in the old one.
func TestRecreatedStreamIsReadFromStart(t *testing.T) {
	_, nc := connect(t)
	var reported []string
	s, err := NewStream(nc, StreamOptions{
		Name: "LOGS", Prefix: "logs", Dir: t.TempDir(), MaxBytes: 1 << 30, SyncedPosition: func() Position { return Position{} },
		LogError:    func(_ string, fields ...any) { reported = append(reported, fmt.Sprint(fields...)) },
		Diagnostics: slog.New(slog.DiscardHandler),
	}, NewQueue(1<<30))
	testutil.Must(t, err)
	js := s.js
	fill := func(n int) *jetstream.StreamInfo {
		for i := range n {
			if _, err := js.Publish(testutil.Context(t), "logs.etl.w1", fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
		}
		st, err := js.Stream(testutil.Context(t), "LOGS")
		testutil.Must(t, err)
		return st.CachedInfo()
	}
	if _, err := js.CreateStream(testutil.Context(t), s.config); err != nil {
		t.Fatal(err)
	}
	known := fill(3)
	var once sync.Once
	s.js = hookedJetStream{js, func() {
		once.Do(func() {
			if err := js.DeleteStream(testutil.Context(t), "LOGS"); err != nil {
				t.Error(err)
			}
			testutil.Until(t, "there is a new stream", func() bool { _, err := js.CreateStream(testutil.Context(t), s.config); return err == nil })
			fill(8)
		})
	}}
	testutil.Must(t, s.Start(t.Context(), Position{Stream: "LOGS", Created: known.Created, Seq: 3, Time: known.State.LastTime}))
	testutil.Until(t, "all of the new stream is read", func() bool { return s.queue.Stats().Messages >= 8 })
	_ = s.Stop(t.Context())
	if got := s.queue.Take(nil, 1<<30); len(got) != 8 || string(got[0].Data) != "0" || got[0].Position.Seq != 1 {
		t.Errorf("%d messages, the first %+v", len(got), got[0])
	}
	if len(reported) != 1 {
		t.Errorf("reported: %q", reported)
	}
}

// Messages that are purged before they are read are reported as a gap.
func TestPurgeOfUnreadMessagesReportsGap(t *testing.T) {
	var missed uint64
	_, nc := connect(t)
	s, err := NewStream(nc, StreamOptions{
		Name: "LOGS", Prefix: "logs", Dir: t.TempDir(), MaxBytes: 1 << 30, SyncedPosition: func() Position { return Position{} },
		LogError: func(string, ...any) {}, OnGap: func(n uint64, _ string) { missed += n }, Diagnostics: slog.New(slog.DiscardHandler),
	}, NewQueue(1<<30))
	testutil.Must(t, err)
	js := s.js
	st, err := js.CreateStream(testutil.Context(t), s.config)
	testutil.Must(t, err)
	s.js = hookedJetStream{js, sync.OnceFunc(func() {
		for range 3 {
			if _, err := js.Publish(testutil.Context(t), "logs.etl.w1", nil); err != nil {
				t.Error(err)
			}
		}
		if err := st.Purge(testutil.Context(t), jetstream.WithPurgeKeep(1)); err != nil {
			t.Error(err)
		}
	})}
	testutil.Must(t, s.Start(t.Context(), Position{}))
	testutil.Until(t, "the third message is read", func() bool { return s.queue.Stats().Messages > 0 })
	_ = s.Stop(t.Context())
	if got := s.queue.Take(nil, 1<<30)[0]; got.Position.Seq != 3 || missed != 2 {
		t.Errorf("%+v", got)
	}
}

// Without JetStream there is no backlog of stream delivery to read.
func TestDirectDeliveryStartsWithoutJetStream(t *testing.T) {
	s := natsserver.Start(t, nil)
	nc := natsclient.Connect(t, s.ClientURL())
	q := NewQueue(1 << 20)
	rest, err := NewStream(nc, StreamOptions{Name: "LOGS", Prefix: "logs", Dir: t.TempDir(), Diagnostics: slog.New(slog.DiscardHandler)}, q)
	testutil.Must(t, err)
	testutil.Must(t, NewDirect(nc, "logs", q).WithBacklog(rest).Start(t.Context(), Position{}))
}

// staleJetStream replies like a server that is cut off from its cluster, and then like one that is not.
type staleJetStream struct {
	jetstream.JetStream
	times int
}

func (c *staleJetStream) Stream(ctx context.Context, name string) (jetstream.Stream, error) {
	st, err := c.JetStream.Stream(ctx, name)
	if err == nil {
		info := st.CachedInfo()
		info.Cluster = &jetstream.ClusterInfo{Replicas: []*jetstream.PeerInfo{{Name: "n1"}}}
		if c.times--; c.times >= 0 {
			info.State.LastSeq = 1
		}
	}
	return st, err
}

// A clustered stream is not mistaken for a replaced one while one server has an outdated view of it.
func TestStaleServerDoesNotResetPosition(t *testing.T) {
	_, nc := connect(t)
	s, err := NewStream(nc, StreamOptions{
		Name: "LOGS", Prefix: "logs", Dir: t.TempDir(), MaxBytes: 1 << 30, SyncedPosition: func() Position { return Position{} },
		LogError:    func(msg string, fields ...any) { t.Errorf("%s: %v", msg, fields) },
		OnGap:       func(_ uint64, reason string) { t.Error(reason) },
		Diagnostics: slog.New(slog.DiscardHandler),
	}, NewQueue(1<<30))
	testutil.Must(t, err)
	if _, err := s.js.CreateStream(testutil.Context(t), s.config); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		if _, err := s.js.Publish(testutil.Context(t), "logs.etl.w1", nil); err != nil {
			t.Fatal(err)
		}
	}
	st, err := s.js.Stream(testutil.Context(t), "LOGS")
	testutil.Must(t, err)
	known := st.CachedInfo()
	if _, err := s.js.Publish(testutil.Context(t), "logs.etl.w1", nil); err != nil {
		t.Fatal(err)
	}
	s.js = &staleJetStream{s.js, 5}
	testutil.Must(t, s.Start(t.Context(), Position{Stream: "LOGS", Created: known.Created, Seq: 5, Time: known.State.LastTime}))
	testutil.Until(t, "the sixth message is read", func() bool { return s.queue.Stats().Messages > 0 })
	_ = s.Stop(t.Context())
	if got := s.queue.Take(nil, 1<<30); len(got) != 1 || got[0].Position.Seq != 6 {
		t.Errorf("%d messages, the first %+v", len(got), got[0])
	}
}

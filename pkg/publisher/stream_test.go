package publisher_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// jetStreamServer is a server with JetStream, and a client to inspect its streams.
type jetStreamServer struct {
	*natsServer
	js jetstream.JetStream
}

func startJetStream(t *testing.T) *jetStreamServer {
	t.Helper()
	b := &natsServer{t: t, port: freeport.Get(t), store: t.TempDir()}
	b.start()
	nc := natsclient.Connect(t, b.url(), nats.MaxReconnects(-1), nats.ReconnectWait(10*time.Millisecond))
	js := natsclient.JetStream(nc)
	return &jetStreamServer{b, js}
}

func (s *jetStreamServer) stream(name string, maxBytes int64) jetstream.Stream {
	s.t.Helper()
	// After a deletion the server removes the store's directories in the background. Creating a stream meanwhile fails once.
	const storeFailed = 10049
	for ctx := testutil.Context(s.t); ; {
		st, err := s.js.CreateStream(ctx, jetstream.StreamConfig{
			Name: name, Subjects: []string{"logs.>"}, Discard: jetstream.DiscardNew, MaxBytes: maxBytes,
		})
		var api *jetstream.APIError
		switch {
		case err == nil:
			return st
		case !errors.As(err, &api) || api.ErrorCode != storeFailed:
			s.t.Fatalf("create stream: got %v, want success or API error %v", err, storeFailed)
		}
	}
}

// read passes the stream's messages to a fake collector.
func (s *jetStreamServer) read(name string) *fakeCollector {
	s.t.Helper()
	c := &fakeCollector{t: s.t, runs: map[string]*fakeRun{}}
	c.changed = sync.NewCond(&c.mu)
	c.feed(s, name)
	return c
}

func (c *fakeCollector) feed(s *jetStreamServer, name string) (last uint64) {
	c.t.Helper()
	st, err := s.js.Stream(testutil.Context(c.t), name)
	testutil.Must(c.t, err)
	state := st.CachedInfo().State
	for seq := state.FirstSeq; seq <= state.LastSeq; seq++ {
		m, err := st.GetMsg(testutil.Context(c.t), seq)
		testutil.Must(c.t, err)
		c.handle(&nats.Msg{Subject: m.Subject, Header: m.Header, Data: m.Data})
	}
	return state.LastSeq
}

func streamConfig(b *jetStreamServer) publisher.Config {
	cfg := config(b.natsServer)
	publisher.SetAckTimeout(&cfg, 100*time.Millisecond)
	return cfg
}

// Without a stream the publisher waits, and reports that. It does not mistake another stream on its subjects for its own.
func TestPublisherWaitsForMissingStream(t *testing.T) {
	t.Parallel()
	for _, other := range []bool{false, true} {
		t.Run(fmt.Sprint("other=", other), func(t *testing.T) {
			b := startJetStream(t)
			if other {
				b.stream("OTHER", -1)
			}
			cfg := streamConfig(b)
			diagnostics := new(testutil.Buffer)
			cfg.Diagnostics = slog.New(slog.NewTextHandler(diagnostics, nil))
			p := open(t, cfg)
			p.Logger("l").Info("0")
			diagnostic := "no collector is listening"
			if other {
				diagnostic = "ignoring a reply"
			}
			testutil.Until(t, diagnostic, func() bool { return strings.Contains(diagnostics.String(), diagnostic) })
			if s := p.Stats(); s.Acked != 0 {
				t.Fatalf("got stats %+v, want 0 acked", s)
			}
			if other {
				testutil.Must(t, b.js.DeleteStream(testutil.Context(t), "OTHER"))
			}
			b.stream("LOGS", -1)
			mustClose(t, p)
			b.read("LOGS").check(p)
			if strings.Count(diagnostics.String(), diagnostic) != 1 {
				t.Errorf("want %q once in the diagnostics, got:\n%s", diagnostic, diagnostics)
			}
		})
	}
}

// A full stream applies backpressure. Nothing is dropped, and everything arrives once there is room again.
func TestStreamAppliesBackpressureWhenFull(t *testing.T) {
	t.Parallel()
	b := startJetStream(t)
	st := b.stream("LOGS", 100_000)
	cfg := streamConfig(b)
	cfg.Batch = 10_000
	cfg.BlockTimeout = 10 * time.Minute
	cfg.Buffer = 128 << 10
	cfg.MaxRecord = 2000
	diagnostics := new(testutil.Buffer)
	cfg.Diagnostics = slog.New(slog.NewTextHandler(diagnostics, nil))
	p := open(t, cfg)
	done := make(chan struct{})
	const n = 1000
	go func() {
		defer close(done)
		l := p.Logger("l")
		for i := range n {
			l.Info(fmt.Sprint(i), slog.String("filler", strings.Repeat("x", 500)))
		}
	}()
	c := &fakeCollector{t: t, runs: map[string]*fakeRun{}}
	c.changed = sync.NewCond(&c.mu)
	full := false
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out with stats %+v, want all records delivered", p.Stats())
		}
		full = full || strings.Contains(diagnostics.String(), "the stream refuses records")
		if !full {
			continue
		}
		last := c.feed(b, "LOGS")
		testutil.Must(t, st.Purge(testutil.Context(t), jetstream.WithPurgeSequence(last+1)))
		if s := p.Stats(); s.Buffered == 0 && s.Logged >= n {
			break
		}
	}
	<-done
	mustClose(t, p)
	c.feed(b, "LOGS")
	if r := c.check(p); len(r.lines) != n || r.dropped != 0 {
		t.Errorf("got %d records, %d dropped; want %v and 0", len(r.lines), r.dropped, n)
	}
	if n := strings.Count(diagnostics.String(), "the stream refuses records"); n != 1 {
		t.Errorf("got \"the stream refuses records\" %d times, want once:\n%s", n, diagnostics)
	}
}

// A drainer batches a dead run's records differently than the run did. The stream must not discard a longer batch as a
// duplicate of the shorter one that it has.
func TestStreamKeepsRebatchedRecords(t *testing.T) {
	b := startJetStream(t)
	st := b.stream("LOGS", -1)
	dir := t.TempDir()
	p := leftover(t, dir, identity("w1"), "logs", 10)
	// The run had sent its first three records, and died before the acknowledgement.
	batch, payload := p.batch(1, 3)
	nc := natsclient.Connect(t, b.url())
	m := &nats.Msg{Subject: wire.Subject("logs", "etl", "w1"), Data: payload, Header: nats.Header{
		wire.HeaderName: {string(batch.AppendHeader(nil))},
		"Nats-Msg-Id":   {sender.MessageID(p.secret, batch)},
	}}
	if _, err := nc.RequestMsg(m, testutil.Timeout); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the drainer is killed before it removes the file, and runs again
		report, err := sender.Drain(testutil.Context(t), sender.DrainConfig{Dir: dir, Target: sender.Target{NATS: natsconn.Config{URL: b.url()}}})
		if err != nil || len(report.Runs) != 1 || report.Runs[0].Sent != 10 {
			t.Fatalf("got %+v, %v; want 1 run with 10 records sent", report, err)
		}
		p.restore(t)
	}
	_, r := b.read("LOGS").onlyRun()
	if len(r.lines) != 10 || !r.ended || r.lost != 0 {
		t.Errorf("got %d records, ended %v, lost %d; want 10, true and 0", len(r.lines), r.ended, r.lost)
	}
	// The same batch is stored once: the three, the ten, the end.
	info, err := st.Info(testutil.Context(t))
	testutil.Must(t, err)
	if info.State.Msgs != 3 {
		t.Errorf("got %d messages, want 3", info.State.Msgs)
	}
}

// A PubAck does not identify its batch. A late one must not count for the buffer that is drained next.
func TestStreamIgnoresLateAckOfOtherBuffer(t *testing.T) {
	b := startServer(t)
	nc := natsclient.Connect(t, b.url())
	dir := t.TempDir()
	first, second := leftover(t, dir, identity("w1"), "logs", 3), leftover(t, dir, identity("w2"), "logs", 3)
	const stored = `{"stream":"LOGS","seq":1}`
	var late []*nats.Msg
	lost := true
	var mu sync.Mutex
	var took []string
	done := make(chan struct{})
	end := sync.OnceFunc(func() { close(done) })
	sub, err := nc.Subscribe("logs.>", func(m *nats.Msg) {
		mu.Lock()
		defer mu.Unlock()
		h, err := wire.ParseBatch(m.Header.Get(wire.HeaderName))
		if err != nil {
			t.Error(err)
		}
		if h.Run == second.id.Run && lost {
			// This message is lost in transit. Its sender gets duplicate acknowledgements of older messages instead.
			lost = false
			for _, m := range late {
				_ = m.Respond([]byte(stored))
			}
			return
		}
		if h.Run == first.id.Run {
			late = append(late, m)
		}
		took = append(took, fmt.Sprint(h.Run, h.First, h.End))
		_ = m.Respond([]byte(stored))
		if h.Run == second.id.Run && h.End {
			end()
		}
	})
	testutil.Must(t, err)
	defer func() { _ = sub.Unsubscribe() }()
	testutil.Must(t, natsclient.Flush(nc))
	if _, err := sender.Drain(testutil.Context(t), sender.DrainConfig{Dir: dir, Target: sender.Target{NATS: natsconn.Config{URL: b.url()}}}); err != nil {
		t.Fatal(err)
	}
	<-done
	mu.Lock()
	defer mu.Unlock()
	if want := fmt.Sprint(second.id.Run, 1, false); !slices.Contains(took, want) {
		t.Errorf("got %q, want the second buffer's batch %q among them", took, want)
	}
}

// deadRunBuffer is a dead run and its buffer file.
type deadRunBuffer struct {
	id     record.Identity
	secret string
	path   string
	lines  [][]byte
	file   []byte
}

func identity(worker string) record.Identity {
	return record.Identity{App: "etl", Worker: worker, Run: wire.NewRunID()}
}

// leftover makes the buffer file of a run that has died with n records in it.
// The test must not be parallel: between fork and exec, another test's child keeps the file locked.
func leftover(t testing.TB, dir string, id record.Identity, prefix string, n int) *deadRunBuffer {
	t.Helper()
	g := &deadRunBuffer{id: id, path: filepath.Join(dir, ring.FileName(id))}
	r, err := ring.Create(g.path, 64<<10, ring.Owner{Identity: id, SubjectPrefix: prefix})
	testutil.Must(t, err)
	g.secret = r.Info().Secret
	for i := range n {
		l := encode.GetLine()
		l.Start(time.Unix(1_800_000_000, 0), record.Info, "l", fmt.Sprint(i))
		body := bytes.Clone(l.Finish(4096))
		l.Free()
		if _, err := r.Append(body, 100); err != nil {
			t.Fatal(err)
		}
		g.lines = append(g.lines, wire.AppendSeqEnd(wire.AppendTrailer(body, id), uint64(i+1)))
	}
	testutil.Must(t, r.Close())
	if g.file, err = os.ReadFile(g.path); err != nil {
		t.Fatal(err)
	}
	return g
}

// restore restores the buffer file.
func (g *deadRunBuffer) restore(t testing.TB) {
	t.Helper()
	testutil.Must(t, os.WriteFile(g.path, g.file, 0o600))
}

func (g *deadRunBuffer) batch(first, last uint64) (wire.Batch, []byte) {
	b := wire.Batch{Run: g.id.Run, First: first, Last: last, Count: int(last - first + 1), Oldest: first}
	payload := bytes.Join(g.lines[first-1:last], nil)
	b.CRC = wire.Checksum(payload)
	return b, payload
}

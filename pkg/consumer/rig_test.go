package consumer

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startServer runs a NATS server on loopback until the test ends.
func startServer(t testing.TB, change func(*server.Options)) *server.Server {
	t.Helper()
	return natsserver.Start(t, func(o *server.Options) {
		o.JetStream = true
		o.StoreDir = t.TempDir()
		if change != nil {
			change(o)
		}
	})
}

// A sender builds batches in the wire format, with arbitrary seqs and counts.
type sender struct {
	t          testing.TB
	nc         *nats.Conn
	id         record.Identity
	dropped    uint64
	at         time.Time
	compressed bool // it sends compressed blocks
}

func newSender(t testing.TB, s *server.Server, worker string) *sender {
	t.Helper()
	nc := natsclient.Connect(t, s.ClientURL())
	return &sender{t: t, nc: nc, id: record.Identity{App: "etl", Worker: worker, Run: wire.NewRunID()}, at: time.Now()}
}

// line returns one record, whose field n is its seq.
func (s *sender) line(seq uint64) []byte {
	l := encode.GetLine()
	defer l.Free()
	level := record.Info
	if seq%5 == 0 {
		level = record.Error
	}
	l.Start(s.at.Add(time.Duration(seq)*time.Millisecond), level, fmt.Sprintf("etl.part%d", seq%3), "row\n"+fmt.Sprint(seq))
	l.Uint("n", seq)
	line := append([]byte(nil), l.Finish(1<<20)...)
	return wire.AppendSeqEnd(wire.AppendTrailer(line, s.id), seq)
}

// message returns a batch of the given seqs.
func (s *sender) message(seqs ...uint64) *nats.Msg {
	var payload []byte
	for _, n := range seqs {
		payload = append(payload, s.line(n)...)
	}
	b := wire.Batch{Run: s.id.Run, First: seqs[0], Last: seqs[len(seqs)-1], Count: len(seqs), Dropped: s.dropped, Oldest: seqs[0]}
	b.CRC = wire.Checksum(payload)
	m := nats.NewMsg(wire.Subject("logs", s.id.App, s.id.Worker))
	m.Data = payload
	if s.compressed {
		b.Enc = wire.S2
		m.Data = compress.EncodeBlock(nil, payload)
	}
	m.Header.Set(wire.HeaderName, string(b.AppendHeader(nil)))
	return m
}

func (s *sender) send(seqs ...uint64) { s.t.Helper(); s.publish(s.message(seqs...)) }

func (s *sender) end(last uint64) { s.t.Helper(); s.publish(s.endMessage(last)) }

func (s *sender) endMessage(last uint64) *nats.Msg {
	b := wire.Batch{Run: s.id.Run, First: last + 1, Last: last, Dropped: s.dropped, Oldest: last + 1, CRC: wire.Checksum(nil), End: true}
	m := nats.NewMsg(wire.Subject("logs", s.id.App, s.id.Worker))
	m.Header.Set(wire.HeaderName, string(b.AppendHeader(nil)))
	return m
}

func (s *sender) publish(m *nats.Msg) {
	s.t.Helper()
	testutil.Must(s.t, s.nc.PublishMsg(m))
	testutil.Must(s.t, s.nc.FlushTimeout(testutil.Timeout))
}

func span(first, last uint64) (seqs []uint64) {
	for n := first; n <= last; n++ {
		seqs = append(seqs, n)
	}
	return seqs
}

func start(t testing.TB, s *server.Server, cfg Config) *Consumer {
	t.Helper()
	cfg.NATS = natsconn.Config{URL: s.ClientURL()}
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	c, err := Start(ctx, cfg)
	testutil.Must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// expectNext takes len(want) items and compares them with want: records by their seqs, and gaps as text.
func expectNext(t testing.TB, c *Consumer, want ...string) {
	t.Helper()
	if got := take(t, c, len(want)); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("read:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func take(t testing.TB, c *Consumer, n int) (got []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	if n == 0 {
		return nil
	}
	for rec, err := range c.Records(ctx) {
		got = append(got, describe(rec, err))
		if len(got) == n {
			return got
		}
	}
	t.Errorf("the iteration ended (context error: %v), want more records", ctx.Err())
	return got
}

func describe(rec record.Record, err error) string {
	if err == nil {
		return fmt.Sprintf("%s %d", rec.Worker, rec.Seq)
	}
	if g, ok := err.(*Gap); ok && g.Err == nil {
		return fmt.Sprintf("%s gap %d-%d missed %d dropped %d", g.Worker, g.First, g.Last, g.Missed, g.Dropped)
	}
	if text, _, ok := strings.Cut(err.Error(), " rejected: "); ok {
		return "rejected " + strings.TrimPrefix(text, "message on ")
	}
	return err.Error()
}

package collector

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// natsServer is a real NATS server in this process.
type natsServer struct {
	url string
	nc  *nats.Conn // the publishers'
}

func startServer(t testing.TB) *natsServer {
	t.Helper()
	s := natsserver.Start(t, nil)
	nc := natsclient.Connect(t, s.ClientURL())
	return &natsServer{url: s.ClientURL(), nc: nc}
}

// start starts a collector, which is closed with the test if the test does not close it.
func (b *natsServer) start(t testing.TB, cfg Config) *Collector {
	t.Helper()
	cfg.NATS = natsconn.Config{URL: b.url}
	cfg.stableAfter = time.Nanosecond
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	c, err := Start(ctx, cfg)
	testutil.Must(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
		defer cancel()
		_ = c.Close(ctx)
	})
	return c
}

func closeNow(t testing.TB, c *Collector) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		t.Fatalf("close: %v", err)
	}
}

// request sends an arbitrary message and returns the reply.
func (b *natsServer) request(t testing.TB, subject, header string, payload []byte) wire.Ack {
	t.Helper()
	m := &nats.Msg{Subject: subject, Data: payload, Header: nats.Header{wire.HeaderName: {header}}}
	reply, err := b.nc.RequestMsg(m, testutil.Timeout)
	if err != nil {
		t.Fatalf("request on %s: %v", subject, err)
	}
	a, err := wire.ParseAck(reply.Data)
	testutil.Must(t, err)
	return a
}

// publish sends a message without a reply subject.
func (b *natsServer) publish(t testing.TB, subject, payload string) {
	t.Helper()
	testutil.Must(t, b.nc.Publish(subject, []byte(payload)))
}

// publisher makes the batches of one run by the rules of the wire format.
type publisher struct {
	t       testing.TB
	server  *natsServer
	id      record.Identity
	subject string
	lines   [][]byte // by seq-1; nil: dropped
	acked   uint64
}

func (b *natsServer) publisher(t testing.TB, app, worker string) *publisher {
	id := record.Identity{App: app, Worker: worker, Run: wire.NewRunID()}
	return &publisher{t: t, server: b, id: id, subject: wire.Subject("logs", app, worker)}
}

// log adds n records.
func (p *publisher) log(n int, level record.Level, logger, msg string) {
	for range n {
		seq := uint64(len(p.lines) + 1)
		p.lines = append(p.lines, makeLine(p.id, seq, level, logger, fmt.Sprintf("%s %d", msg, seq)))
	}
}

func makeLine(id record.Identity, seq uint64, level record.Level, logger, msg string) []byte {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Date(2026, 11, 21, 10, 0, 0, int(seq), time.UTC), level, logger, msg)
	line := append([]byte(nil), l.Finish(maxLocalRecordLen)...)
	line = wire.AppendTrailer(line, id)
	return wire.AppendSeqEnd(line, seq)
}

// drop uses up n seqs.
func (p *publisher) drop(n int) { p.lines = append(p.lines, make([][]byte, n)...) }

// batch makes the batch of the records with seqs from first to last.
func (p *publisher) batch(first, last uint64) (wire.Batch, []byte) {
	b := wire.Batch{Run: p.id.Run, Full: 7}
	var payload []byte
	dropped := uint64(0)
	for i, line := range p.lines[:last] {
		seq := uint64(i + 1)
		switch {
		case line == nil:
			dropped++
		case seq >= first:
			if b.Count++; b.First == 0 {
				b.First, b.Oldest = seq, seq
			}
			b.Last = seq
			b.Dropped = dropped
			payload = append(payload, line...)
		}
	}
	b.CRC = wire.Checksum(payload)
	return b, payload
}

func header(b wire.Batch) string { return string(b.AppendHeader(nil)) }

// send sends everything that is not acknowledged as one batch.
func (p *publisher) send() wire.Ack {
	p.t.Helper()
	b, payload := p.batch(p.acked+1, uint64(len(p.lines)))
	a := p.server.request(p.t, p.subject, header(b), payload)
	if a.Kind == wire.AckCommitted {
		p.acked = a.Seq
	}
	return a
}

// end sends the batch that closes the run.
func (p *publisher) end() wire.Ack {
	p.t.Helper()
	last := uint64(len(p.lines))
	b := wire.Batch{Run: p.id.Run, First: last + 1, Last: last, Oldest: last + 1, End: true}
	for _, line := range p.lines {
		if line == nil {
			b.Dropped++
		}
	}
	return p.server.request(p.t, p.subject, header(b), nil)
}

package collector

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// streamRig is a server with a store that can be stopped and started again, and a log directory.
type streamRig struct {
	*natsServer
	t      *testing.T
	store  string
	port   int
	server *server.Server
	js     jetstream.JetStream
	dir    string
	cfg    Config
}

func newStreamRig(t *testing.T) *streamRig {
	t.Helper()
	r := &streamRig{t: t, store: t.TempDir(), port: freeport.Get(t), dir: t.TempDir()}
	r.startServer()
	nc := natsclient.Connect(t, r.server.ClientURL(), nats.MaxReconnects(-1), nats.ReconnectWait(10*time.Millisecond))
	r.natsServer = &natsServer{url: r.server.ClientURL(), nc: nc}
	r.js = natsclient.JetStream(nc)
	r.cfg = Config{Dir: r.dir, Delivery: DeliveryStream, FSync: "10ms", Handlers: []string{"json://" + r.dir + "/app.jsonl"}}
	return r
}

func (r *streamRig) startServer() {
	r.t.Helper()
	r.server = natsserver.Start(r.t, func(o *server.Options) {
		o.Port = r.port
		o.JetStream = true
		o.StoreDir = r.store
		o.JetStreamMaxStore = 1 << 40
	})
}

func (r *streamRig) stopServer() {
	r.server.Shutdown()
	r.server.WaitForShutdown()
}

func (r *streamRig) collector() *Collector { return r.start(r.t, r.cfg) }

// createStream recreates a deleted stream. After a deletion the server removes the store's directories in the background
// (nats-server 2.15, stream.stop), so the creation may find them missing.
func (r *streamRig) createStream(config jetstream.StreamConfig) (err error) {
	r.t.Helper()
	const storeFailed = 10049 // "error creating store for stream"
	r.until("there is room for a stream", func() bool {
		_, err = r.js.CreateStream(r.t.Context(), config)
		var api *jetstream.APIError
		return !errors.As(err, &api) || api.ErrorCode != storeFailed
	})
	return err
}

// put stores a message exactly once, and returns its seq in the stream. While a server restarts or a stream is recreated, a
// request or its reply may be lost.
func (r *streamRig) put(subject, header string, payload []byte) uint64 {
	r.t.Helper()
	m := &nats.Msg{Subject: subject, Data: payload, Header: nats.Header{jetstream.MsgIDHeader: {wire.NewRunID()}}}
	if header != "" {
		m.Header[wire.HeaderName] = []string{header}
	}
	var last error
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		reply, err := r.nc.RequestMsg(m, time.Second)
		if err == nil {
			var ack struct {
				Seq   uint64
				Error *struct{ Description string }
			}
			if err = json.Unmarshal(reply.Data, &ack); err == nil && ack.Error == nil {
				return ack.Seq
			}
			last = fmt.Errorf("%s %w", reply.Data, err)
		} else {
			last = err
		}
	}
	r.t.Fatalf("got %v, want the message stored", last)
	return 0
}

func (r *streamRig) batch(p *publisher, first, last uint64) uint64 {
	b, payload := p.batch(first, last)
	return r.put(p.subject, header(b), payload)
}

// read returns the log.
func (r *streamRig) read() string {
	text, err := os.ReadFile(r.dir + "/app.jsonl")
	if err != nil && !os.IsNotExist(err) {
		r.t.Fatal(err)
	}
	return string(text)
}

func (r *streamRig) until(what string, ok func() bool) {
	r.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.t.Fatalf("timed out waiting for: %s\n%s", what, r.read())
		}
	}
}

func (r *streamRig) awaitWritten(c *Collector, p *publisher, n uint64) {
	r.t.Helper()
	r.until(fmt.Sprintf("%d records of %s are written", n, p.id.Worker), func() bool {
		for _, run := range c.Stats().Runs {
			if run.Run == p.id.Run {
				return run.Written >= n
			}
		}
		return false
	})
}

func (r *streamRig) info() *jetstream.StreamInfo {
	r.t.Helper()
	st, err := r.js.Stream(context.Background(), "LOGS")
	testutil.Must(r.t, err)
	return st.CachedInfo()
}

// checkComplete checks that the log holds the publisher's records 1 to n, once and in order.
func (r *streamRig) checkComplete(p *publisher, n uint64) {
	r.t.Helper()
	if got, want := linesOfRun(r.read(), p.id.Run), p.text(slices.Collect(seqs(1, n))...); got != want {
		r.t.Errorf("%s has %d lines, want %d:\n%s", p.id.Worker, strings.Count(got, "\n"), n, got)
	}
}

// corruptStoreTail makes the stream lose its last n messages, by flipping a byte in the block.
func (r *streamRig) corruptStoreTail(n int) {
	r.t.Helper()
	matches, err := os.ReadDir(r.store + "/jetstream/$G/streams/LOGS/msgs")
	testutil.Must(r.t, err)
	for _, m := range matches {
		path := r.store + "/jetstream/$G/streams/LOGS/msgs/" + m.Name()
		if !strings.HasSuffix(path, ".blk") {
			if err := os.Remove(path); err != nil { // the state file would reveal the damage
				r.t.Fatal(err)
			}
			continue
		}
		text, err := os.ReadFile(path)
		testutil.Must(r.t, err)
		// Messages are of about the same size here: the damage is in the n-th from the end.
		at := len(text) - len(text)*n/4 + 60
		text[at] ^= 0xff
		testutil.Must(r.t, os.WriteFile(path, text, 0o600))
	}
}

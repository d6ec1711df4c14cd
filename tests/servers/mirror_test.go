//go:build integration && unix

package servers

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The purge does not wait for a mirror. One on a leaf node that is down misses records, unless the stream retains them.
func TestMirrorOnALeafNodeThatWasDown(t *testing.T) {
	long.Full(t)
	t.Parallel()
	for keep, want := range map[string]int{"": 50, "1h": 100} {
		t.Run("keep="+keep, func(t *testing.T) {
			t.Parallel()
			ctx := testutil.Context(t)
			leafPort := freeport.Get(t)
			hub, hubJS := startDomain(t, "hub", t.TempDir(), server.LeafNodeOpts{Host: "127.0.0.1", Port: leafPort})
			leafStore := t.TempDir()
			startLeaf := func() (*server.Server, jetstream.JetStream) {
				remote := &server.RemoteLeafOpts{URLs: server.RoutesFromStr(fmt.Sprint("nats://127.0.0.1:", leafPort))}
				return startDomain(t, "leaf", leafStore, server.LeafNodeOpts{Remotes: []*server.RemoteLeafOpts{remote}})
			}
			leaf, leafJS := startLeaf()
			to := natsconn.Config{URL: hub.ClientURL()}
			cfg := collector.Config{
				Dir: t.TempDir(), NATS: to, Delivery: "stream", ConsoleErr: t.Output(),
				Stream: collector.StreamConfig{Keep: keep, MaxBytes: 16 << 20},
			}
			c := testutil.Value(collector.Start(ctx, cfg))
			state := func(js jetstream.JetStream, name string) jetstream.StreamState {
				return testutil.Value(js.Stream(ctx, name)).CachedInfo().State
			}
			caughtUp := func() bool { return state(leafJS, "COPY").LastSeq == state(hubJS, "LOGS").LastSeq }

			testutil.Must(t, c.Close(ctx)) // so that the purge cannot overtake the new mirror
			mirror := jetstream.StreamConfig{Name: "COPY", Mirror: &jetstream.StreamSource{Name: "LOGS", Domain: "hub"}}
			testutil.Value(leafJS.CreateStream(ctx, mirror))
			logOneRun(t, to, 50)
			testutil.Until(t, "the mirror to catch up", caughtUp)

			leaf.Shutdown()
			leaf.WaitForShutdown()
			c = testutil.Value(collector.Start(ctx, cfg))
			defer c.Close(ctx)
			logOneRun(t, to, 50)
			testutil.Must(t, c.CatchUp(ctx))
			if keep == "" {
				testutil.Until(t, "the purge", func() bool { return state(hubJS, "LOGS").Msgs == 1 })
			}
			_, leafJS = startLeaf()
			testutil.Until(t, "the mirror to catch up again", caughtUp)

			got := 0
			reader := testutil.Value(leafJS.CreateConsumer(ctx, "COPY", jetstream.ConsumerConfig{Durable: "count"}))
			for range reader.CachedInfo().NumPending {
				got += bytes.Count(testutil.Value(reader.Next()).Data(), []byte("\n"))
			}
			if written := c.Stats().Written; got != want || written != 100 {
				t.Errorf("the mirror has %d records and the log %d, want %d and 100", got, written, want)
			}
		})
	}
}

// startDomain runs a server with a JetStream domain of its own.
func startDomain(t *testing.T, domain, store string, leaf server.LeafNodeOpts) (*server.Server, jetstream.JetStream) {
	s := natsserver.Start(t, func(o *server.Options) {
		o.ServerName = domain
		o.JetStream = true
		o.JetStreamDomain = domain
		o.StoreDir = store
		o.LeafNode = leaf
	})
	return s, natsclient.JetStream(natsclient.Connect(t, s.ClientURL(), nats.NoReconnect()))
}

// logOneRun logs n records. The end of the run follows in a message of its own.
func logOneRun(t *testing.T, to natsconn.Config, n int) {
	p := testutil.Value(publisher.New(publisher.Config{App: "etl", Worker: "w1", NATS: to}))
	for range n {
		p.Logger("etl").Info("row")
	}
	testutil.Must(t, p.Flush(testutil.Context(t)))
	testutil.Must(t, p.Close(testutil.Context(t)))
}

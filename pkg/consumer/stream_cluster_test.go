package consumer

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natscluster"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func startCluster(t *testing.T) *natscluster.Cluster {
	t.Helper()
	long.Full(t)
	cluster, err := natscluster.Start(testutil.Context(t), t.TempDir(), 3)
	testutil.Must(t, err)
	t.Cleanup(cluster.Shutdown)
	return cluster
}

// onServerAndCluster runs a test with a single server, and with three.
func onServerAndCluster(t *testing.T, test func(*testing.T, replicas)) {
	t.Run("one server", func(t *testing.T) { test(t, replicas{startServer(t, nil)}) })
	t.Run("three replicas", func(t *testing.T) { test(t, startCluster(t).Servers) })
}

// replicas are the servers that store the stream. Clients connect to the first.
type replicas []*server.Server

// start starts a consumer that sees every earlier purge and checkpoint, whichever server answers it.
func (r replicas) start(t *testing.T, cfg Config) *Consumer {
	t.Helper()
	r.awaitAgreement(t)
	return start(t, r[0], cfg)
}

// awaitAgreement waits until all servers have applied what one of them has confirmed.
func (r replicas) awaitAgreement(t *testing.T) {
	t.Helper()
	testutil.Until(t, "the replicas to agree", func() bool {
		states := map[string]bool{}
		for _, s := range r {
			states[replicatedState(s)] = true
		}
		return len(states) == 1
	})
}

// replicatedState describes a server's own copy of the streams' seqs and of the checkpoints.
func replicatedState(s *server.Server) string {
	state := map[string]any{}
	report := testutil.Value(s.Jsz(&server.JSzOptions{Accounts: true, Streams: true, Consumer: true, Config: true}))
	for _, account := range report.AccountDetails {
		for _, stream := range account.Streams {
			state[stream.Name] = []uint64{stream.State.FirstSeq, stream.State.LastSeq}
			for _, c := range stream.Consumer {
				if c.Config.Replicas != 1 {
					state[c.Name] = c.Config.Metadata
				}
			}
		}
	}
	return fmt.Sprint(state)
}

// eachKind returns a reader of each kind that begins with the stream's first message.
func eachKind() map[string]Config {
	return map[string]Config{
		"live":    {Delivery: "stream", Since: time.Unix(0, 0)},
		"durable": {Delivery: "stream", Since: time.Unix(0, 0), Durable: "d"},
		"group":   {Delivery: "stream", Since: time.Unix(0, 0), Group: "g"},
	}
}

// countRequests returns a function that reports how many messages the clients of s have sent to a subject since.
func countRequests(t *testing.T, s *server.Server, subject string) func() int {
	nc := natsclient.Connect(t, s.ClientURL())
	sub := testutil.Value(nc.SubscribeSync(subject))
	testutil.Must(t, natsclient.Flush(nc))
	return func() int {
		testutil.Must(t, natsclient.Flush(nc))
		count, _, err := sub.Pending()
		testutil.Must(t, err)
		return count
	}
}

func TestBacklogOnThreeReplicasTakesFewRequests(t *testing.T) {
	for name, c := range map[string]struct {
		messages   int
		perMessage []uint64 // records, in turn
	}{
		"requests end by count": {1000, []uint64{1}},
		"requests end by size":  {400, []uint64{1, 1, 130, 1, 600}}, // up to 90 kB, which exceeds a first request
	} {
		t.Run(name, func(t *testing.T) {
			s := startCluster(t).Servers[0]
			makeStream(t, s)
			w := newSender(t, s, "w1")
			var last uint64
			for i := range c.messages {
				n := c.perMessage[i%len(c.perMessage)]
				w.store(span(last+1, last+n)...)
				last += n
			}
			for kind, cfg := range eachKind() {
				t.Run(kind, func(t *testing.T) {
					reader := start(t, s, cfg)
					pulls := countRequests(t, s, "$JS.API.CONSUMER.MSG.NEXT.>")
					deletions := countRequests(t, s, "$JS.API.CONSUMER.DELETE.>") // one or two for each replaced cursor
					testutil.Must(t, newTally(reader).readUntil(testutil.Context(t), int(last)))
					t.Logf("%d pull requests, %d deleted consumers", pulls(), deletions())
					if got := pulls(); got < 1 || got > 60 {
						t.Errorf("got %d pull requests for %d messages, want 1 to 60", got, c.messages)
					}
					if got := deletions(); got > 6 { // a first request may precede the route to a new consumer
						t.Errorf("got %d deleted consumers, want at most 6", got)
					}
				})
			}
		})
	}
}

// At each restart, the readers have unread messages. After it, they also need new ones.
func TestRollingRestartLosesNoRecord(t *testing.T) {
	const perStep, unread = 200, 50
	cluster := startCluster(t)
	makeStream(t, cluster.Servers[0])
	var urls []string
	for _, s := range cluster.Servers {
		urls = append(urls, s.ClientURL())
	}
	w := newSender(t, cluster.Servers[0], "w1")
	readers := map[string]*tally{}
	for kind, cfg := range eachKind() {
		cfg.NATS.URL = strings.Join(urls, ",")
		c := testutil.Value(Start(testutil.Context(t), cfg))
		defer c.Close()
		readers[kind] = newTally(c)
	}
	for step := range len(urls) + 1 {
		if step > 0 {
			testutil.Must(t, cluster.Restart(testutil.Context(t), step-1))
		}
		stored := (step + 1) * perStep
		for _, seq := range span(uint64(stored-perStep+1), uint64(stored)) {
			testutil.Until(t, "the stream to take a message", func() bool { return w.tryStore(seq) })
		}
		want := stored
		if step < len(urls) {
			want -= unread
		}
		for kind, reader := range readers {
			if err := reader.readUntil(testutil.Context(t), want); err != nil {
				t.Fatalf("%s, after %d restarts: %v", kind, step, err)
			}
		}
	}
}

// tryStore is store for a stream that may have no leader.
func (s *sender) tryStore(seq uint64) bool {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
	defer cancel()
	_, err := natsclient.JetStream(s.nc).PublishMsg(ctx, s.message(seq))
	return err == nil
}

// A tally counts the different records of one run that a reader has yielded.
type tally struct {
	*Consumer
	seen map[uint64]bool
}

func newTally(c *Consumer) *tally { return &tally{Consumer: c, seen: map[uint64]bool{}} }

// readUntil reads until the count is n. Only a member may get a record again, or out of order.
func (c *tally) readUntil(ctx context.Context, n int) error {
	for rec, err := range c.Records(ctx) {
		next := uint64(len(c.seen) + 1)
		if err != nil || rec.Seq != next && c.config().Group == "" {
			return fmt.Errorf("got %s, want seq %d", describe(rec, err), next)
		}
		c.seen[rec.Seq] = true
		if len(c.seen) == n {
			return nil
		}
	}
	return fmt.Errorf("got %d records, want %d", len(c.seen), n)
}

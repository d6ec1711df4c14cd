package consumer

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natscluster"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// makeStream creates the stream as logbraid does.
func makeStream(t testing.TB, s *server.Server) jetstream.Stream {
	t.Helper()
	nc := natsclient.Connect(t, s.ClientURL())
	js := natsclient.JetStream(nc)
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	config := jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}, Discard: jetstream.DiscardNew, MaxBytes: 64 << 20}
	if s.JetStreamIsClustered() {
		config.Replicas = 3
	}
	st, err := natscluster.CreateStream(ctx, s, js, config)
	testutil.Must(t, err)
	return st
}

// store publishes and waits until the stream has it.
func (s *sender) store(seqs ...uint64) {
	s.t.Helper()
	if _, err := s.nc.RequestMsg(s.message(seqs...), testutil.Timeout); err != nil {
		s.t.Fatal(err)
	}
}

func TestStreamYieldsStoredAndLiveRecords(t *testing.T) {
	onServerAndCluster(t, testStreamYieldsStoredAndLiveRecords)
}

func testStreamYieldsStoredAndLiveRecords(t *testing.T, s replicas) {
	st := makeStream(t, s[0])
	w1, w2 := newSender(t, s[0], "w1"), newSender(t, s[0], "w2")
	w2.compressed = true
	w1.store(1, 2)
	w1.store(1, 2) // its acknowledgement was lost
	w2.store(1)
	w1.store(span(2, 4)...) // rebatched by the process that drains a dead worker's buffer
	w2.store(4)             // 2 and 3 are lost

	live := s.start(t, Config{Delivery: "stream"})
	all := s.start(t, Config{Delivery: "stream", Since: time.Unix(0, 0)})
	w1.store(5)
	history := []string{"w1 1", "w1 2", "w2 1", "w1 3", "w1 4", "w2 gap 2-3 missed 2 dropped 0", "w2 4", "w1 5"}
	expectNext(t, all, history...)
	expectNext(t, live, "w1 5")

	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	testutil.Must(t, st.Purge(ctx, jetstream.WithPurgeSequence(4)))
	expectNext(t, s.start(t, Config{Delivery: "stream", Since: time.Unix(0, 0)}), "w1 2", "w1 3", "w1 4", "w2 4", "w1 5")
	w1.store(6)
	expectNext(t, live, "w1 6")
}

// A slow reader loses nothing. Messages that the stream removes before they are read are reported as a gap.
func TestPurgeWhileReadingYieldsGap(t *testing.T) {
	onServerAndCluster(t, testPurgeWhileReadingYieldsGap)
}

func testPurgeWhileReadingYieldsGap(t *testing.T, s replicas) {
	st := makeStream(t, s[0])
	c := s.start(t, Config{Delivery: "stream", Since: time.Unix(0, 0)})
	w := newSender(t, s[0], "w1")
	w.store(1)
	expectNext(t, c, "w1 1")
	for n := uint64(2); n <= 500; n++ {
		w.store(n)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	testutil.Must(t, st.Purge(ctx, jetstream.WithPurgeSequence(400)))
	s.awaitAgreement(t)
	received := uint64(1)
	missed := uint64(0)
	for rec, err := range c.Records(ctx) {
		if gap, ok := err.(*Gap); ok {
			missed += gap.Missed
		} else if err != nil {
			t.Fatal(err)
		} else {
			received++
		}
		if rec.Seq == 500 {
			break
		}
	}
	if received+missed != 500 || missed < 300 {
		t.Errorf("got %d received, %d missed; want 500 in all and at least 300 missed", received, missed)
	}
}

// Since yields exactly the records from that time on, even if a batch also holds older ones and a worker's clock is ahead of
// the server's.
func TestSinceFiltersByRecordTime(t *testing.T) {
	onServerAndCluster(t, testSinceFiltersByRecordTime)
}

func testSinceFiltersByRecordTime(t *testing.T, s replicas) {
	makeStream(t, s[0])
	now := time.Now()
	w1, w2 := newSender(t, s[0], "w1"), newSender(t, s[0], "w2")
	w1.at, w2.at = now, now.Add(30*time.Second)
	w1.store(span(1, 10)...) // record n is n ms later
	w2.store(1, 2)
	w1.store(11)
	expectNext(t, s.start(t, Config{Delivery: "stream", Since: now.Add(7 * time.Millisecond)}), "w1 7", "w1 8", "w1 9", "w1 10", "w2 1", "w2 2", "w1 11")
	expectNext(t, s.start(t, Config{Delivery: "stream", Since: now.Add(30*time.Second + 2*time.Millisecond)}), "w2 2")
}

func TestDurableResumesAfterRestart(t *testing.T) {
	onServerAndCluster(t, testDurableResumesAfterRestart)
}

func testDurableResumesAfterRestart(t *testing.T, s replicas) {
	st := makeStream(t, s[0])
	w := newSender(t, s[0], "w1")
	w.store(1, 2)
	cfg := Config{Delivery: "stream", Since: time.Unix(0, 0), Durable: "errors"}
	first := s.start(t, cfg)
	w.store(3, 4)
	w.store(5, 6)
	expectNext(t, first, "w1 1", "w1 2", "w1 3", "w1 4", "w1 5") // it stops in the middle of the batch of 5 and 6
	first.Close()
	w.store(7, 8)
	second := s.start(t, cfg)
	expectNext(t, second, "w1 5", "w1 6", "w1 7", "w1 8")

	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	w.store(9)
	w.store(10)
	testutil.Must(t, st.Purge(ctx, jetstream.WithPurgeSequence(6)))
	second.Close()
	if got := take(t, s.start(t, cfg), 2); !strings.Contains(got[0], "batches were purged from stream LOGS") || got[1] != "w1 10" {
		t.Errorf(`after a purge: got %q, want a notice of batches purged from LOGS, then "w1 10"`, got)
	}

	cfg.Filter.Workers = []string{"w9"}
	if _, err := Start(ctx, Config{NATS: first.config().NATS, Delivery: "stream", Durable: "errors", Filter: cfg.Filter}); err == nil || !strings.Contains(err.Error(), "use another name") {
		t.Errorf(`a consumer of another subject: got %v, want an error with "use another name"`, err)
	}
}

func (c *Consumer) config() Config { return c.stream.cfg }

func TestStreamGroupReceivesEveryRecord(t *testing.T) {
	onServerAndCluster(t, testStreamGroupReceivesEveryRecord)
}

func testStreamGroupReceivesEveryRecord(t *testing.T, s replicas) {
	makeStream(t, s[0])
	cfg := Config{Delivery: "stream", Since: time.Unix(0, 0), Group: "g"}
	a, b := s.start(t, cfg), s.start(t, cfg)
	w := newSender(t, s[0], "w1")
	for n := uint64(1); n <= 40; n++ {
		w.store(n)
	}
	seen := make(chan string, 100)
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	for name, c := range map[string]*Consumer{"a": a, "b": b} {
		go func() {
			for rec, err := range c.Records(ctx) {
				seen <- name + " " + describe(rec, err)
			}
		}()
	}
	got := make(map[string]bool)
	for len(got) < 40 {
		select {
		case what := <-seen:
			if _, what, _ := strings.Cut(what, " "); !strings.HasPrefix(what, "w1 ") || strings.Contains(what, "gap") {
				t.Fatalf("got %q, want a record of w1 and no gap", what)
			} else {
				got[what] = true
			}
		case <-ctx.Done():
			t.Fatalf("timed out with %d records, want 40", len(got))
		}
	}
}

// The stream may be created after its readers start.
func TestStartWaitsForStream(t *testing.T) {
	t.Parallel()
	s := startServer(t, nil)
	started := make(chan *Consumer)
	go func() { started <- start(t, s, Config{Delivery: "stream", Since: time.Unix(0, 0)}) }()
	w := newSender(t, s, "w1")
	makeStream(t, s)
	w.store(1)
	expectNext(t, <-started, "w1 1")
}

// A collector with direct delivery has closed the stream, so no record would ever arrive.
func TestStartFailsOnClosedStream(t *testing.T) {
	s := startServer(t, nil)
	st := makeStream(t, s)
	nc := natsclient.Connect(t, s.ClientURL())
	js := natsclient.JetStream(nc)
	closed := st.CachedInfo().Config
	closed.Subjects = []string{"_closed.LOGS"}
	closed.NoAck = true
	if _, err := js.UpdateStream(t.Context(), closed); err != nil {
		t.Fatal(err)
	}
	c, err := Start(t.Context(), Config{NATS: natsconn.Config{URL: s.ClientURL()}, Delivery: "stream"})
	if err == nil {
		c.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "LOGBRAID_DELIVERY=direct") {
		t.Errorf(`start: got %v, want an error with "LOGBRAID_DELIVERY=direct"`, err)
	}
}

// A purge that leaves nothing to read is reported too, and only once.
func TestDurableReportsPurgedTailOnce(t *testing.T) {
	t.Parallel()
	onServerAndCluster(t, testDurableReportsPurgedTailOnce)
}

func testDurableReportsPurgedTailOnce(t *testing.T, s replicas) {
	st := makeStream(t, s[0])
	cfg := Config{Delivery: "stream", Durable: "errors"}
	s.start(t, cfg).Close()
	w := newSender(t, s[0], "w1")
	w.store(1)
	w.store(2)
	testutil.Must(t, st.Purge(t.Context()))
	s.start(t, cfg).Close() // without reading the gap
	c := s.start(t, cfg)
	expectNext(t, c, "up to 2 batches were purged from stream LOGS before this consumer read them")
	c.Close()
	w.store(3)
	expectNext(t, s.start(t, cfg), "w1 3")
}

func startPartitionedServer(t *testing.T) *server.Server {
	s := startServer(t, nil)
	testutil.Must(t, s.GlobalAccount().AddMapping("logs.*.*", "logs.{{partition(1,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"))
	return s
}

// A run moves from stream to stream with its partition. It is read completely and in order, even from a stream that is
// created later.
func TestRunSpanningStreamsIsReadInOrder(t *testing.T) {
	t.Parallel()
	s := startPartitionedServer(t)
	w, other := newSender(t, s, "w1"), newSender(t, s, "w2")
	js := natsclient.JetStream(w.nc)
	var seq uint64
	fill := func(name string) (want []string) {
		set := func(subjects ...string) {
			c := jetstream.StreamConfig{Name: name, Subjects: append(subjects, streams.HandoverSubject(name))}
			if _, err := js.CreateOrUpdateStream(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		set("logs.0.>")
		defer set()
		if seq > 0 {
			w.store(seq) // its acknowledgement was lost
		}
		for range 40 {
			seq++
			w.store(seq)
			other.store(seq)
			want = append(want, fmt.Sprint("w1 ", seq))
		}
		return want
	}
	history := slices.Concat(fill("LOGS@b"), fill("LOGS@a"), fill("LOGS@b"))
	var all []*Consumer
	for _, durable := range []string{"", "d"} {
		c := start(t, s, Config{Delivery: "stream", Since: time.Unix(0, 0), Durable: durable, Filter: record.Filter{Workers: []string{"w1"}}})
		expectNext(t, c, history...)
		all = append(all, c)
	}
	later := fill("LOGS@c")
	for _, c := range all {
		expectNext(t, c, later...)
	}
}

func TestDirectFilterOnPartitioningServer(t *testing.T) {
	t.Parallel()
	s := startPartitionedServer(t)
	c := start(t, s, Config{Filter: record.Filter{Apps: []string{"etl"}}})
	w := newSender(t, s, "w1")
	w.send(1)
	w.publish(&nats.Msg{Subject: "logs.etl.cron", Data: []byte("foreign")})
	w.send(2)
	expectNext(t, c, "w1 1", "cron 0", "w1 2")
}

func TestStreamConsumerResumesFromCommit(t *testing.T) {
	t.Parallel()
	onServerAndCluster(t, testStreamConsumerResumesFromCommit)
}

func testStreamConsumerResumesFromCommit(t *testing.T, s replicas) {
	makeStream(t, s[0])
	w := newSender(t, s[0], "w1")
	w.store(1, 2)
	w.store(3, 4, 5)
	w.store(6)
	for _, cfg := range []Config{
		{Durable: "manual", ManualCommit: true}, {Durable: "auto"}, {Group: "manual-group", ManualCommit: true}, {Group: "auto-group"},
	} {
		cfg.Delivery = "stream"
		cfg.Since = time.Unix(0, 0)
		consume := func(commit bool, want ...string) {
			t.Helper()
			c := s.start(t, cfg)
			defer c.Close()
			expectNext(t, c, want...)
			if !commit {
				return
			}
			testutil.Must(t, c.Commit(t.Context()))
		}
		if cfg.ManualCommit {
			consume(false, "w1 1", "w1 2", "w1 3", "w1 4", "w1 5", "w1 6")
		}
		consume(true, "w1 1", "w1 2", "w1 3")
		consume(false, "w1 4")
		consume(true, "w1 4", "w1 5")
		consume(false, "w1 6")
	}
}

func TestManualCommitNeedsAPosition(t *testing.T) {
	for _, cfg := range []Config{{Delivery: "stream"}, {Delivery: "direct", Group: "g"}} {
		cfg.ManualCommit = true
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "ManualCommit") {
			t.Errorf("%s delivery: got %v, want an error about ManualCommit", cfg.Delivery, err)
		}
	}
}

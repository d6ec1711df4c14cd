package sim

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// These tests are the rows of the table for plain nats.go in docs/guides/consumers.md. A mirror on a leaf node needs real
// sockets, and is in tests/servers.

// A receipts counts how often each record of one run was received.
type receipts struct {
	mu    sync.Mutex
	bySeq map[uint64]int
}

func newReceipts() *receipts { return &receipts{bySeq: map[uint64]int{}} }

func (r *receipts) add(batch []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for line := range bytes.Lines(batch) {
		var rec struct{ Seq uint64 }
		if json.Unmarshal(line, &rec) == nil {
			r.bySeq[rec.Seq]++
		}
	}
}

func (r *receipts) count() (distinct, repeats int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.bySeq {
		repeats += n - 1
	}
	return len(r.bySeq), repeats
}

func (w *world) expectReceived(r *receipts, want int) {
	w.Helper()
	if got, _ := r.count(); got != want {
		w.Errorf("the reader has %d distinct records, want %d", got, want)
	}
}

// logAcrossRestart logs ten records each before, during and after a restart of the collector, and checks the log.
func (w *world) logAcrossRestart(k *worker) {
	w.Helper()
	w.logBatches(10, k)
	w.stopCollector()
	k.log(10)
	time.Sleep(5 * time.Second)
	w.startCollector()
	w.logBatches(10, k)
	time.Sleep(3 * time.Second) // for the purge
	if got := len(w.writtenRecords(w.socket.dir)); got != k.logged {
		w.Errorf("the log has %d records, want %d", got, k.logged)
	}
	w.expectVerdict("complete")
}

// subscribePlain subscribes on a link of its own. The group may be empty.
func (w *world) subscribePlain(group string, into ...*receipts) *link {
	l := w.newLink()
	nc := testutil.Value(nats.Connect("", nats.InProcessServer(l), nats.MaxReconnects(-1)))
	w.closers = append(w.closers, nc.Close)
	testutil.Value(nc.QueueSubscribe("logs.>", group, func(m *nats.Msg) {
		for _, r := range into {
			r.add(m.Data)
		}
	}))
	testutil.Must(w, nc.Flush())
	return l
}

// fetchPlain returns all that a consumer has pending.
func (w *world) fetchPlain(c jetstream.Consumer) *receipts {
	w.Helper()
	got := newReceipts()
	batch := testutil.Value(c.FetchNoWait(1000))
	for m := range batch.Messages() {
		got.add(m.Data())
		testutil.Must(w, m.Ack())
	}
	testutil.Must(w, batch.Error())
	return got
}

// createAnalytics creates the analyst's stream, and returns a consumer of it.
func (w *world) createAnalytics(cfg jetstream.StreamConfig) jetstream.Consumer {
	cfg.Name = "ANALYTICS"
	stream := testutil.Value(w.jetStream().CreateStream(w.Context(), cfg))
	time.Sleep(time.Second) // a mirror or source connects in the background
	return testutil.Value(stream.CreateConsumer(w.Context(), jetstream.ConsumerConfig{Durable: "report"}))
}

func TestPlainSubscriptionMissesOnlyWhileDisconnected(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		got := newReceipts()
		l := w.subscribePlain("", got)
		k := w.newWorker()
		w.logAcrossRestart(k)
		w.expectReceived(got, 30)
		if _, repeats := got.count(); w.delivery == "direct" && repeats == 0 {
			w.Error("got no record twice, want the resends to the absent collector")
		}

		l.cut(time.Second)
		w.flush(k.log(7))
		time.Sleep(5 * time.Second)
		w.logAcrossRestart(k)
		w.expectReceived(got, k.logged-7)
	})
}

func TestPlainQueueGroupMissesWhatADeadMemberGets(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		together, ofFirst := newReceipts(), newReceipts()
		first := w.subscribePlain("analysts", together, ofFirst)
		w.subscribePlain("analysts", together)
		k := w.newWorker()
		w.logBatches(20, k) // the server picks members at random
		w.logAcrossRestart(k)
		w.expectReceived(together, k.logged)
		if share, _ := ofFirst.count(); share == 0 || share == k.logged {
			w.Errorf("one member has %d of %d records, want a share", share, k.logged)
		}

		first.hang()
		w.logBatches(40, k)
		time.Sleep(time.Second)
		if got, _ := together.count(); got == k.logged {
			w.Errorf("the group has all %d records, want it to miss those of the dead member", got)
		}
	})
}

func TestPlainConsumerAfterAPause(t *testing.T) {
	long.Costly(t)
	durable := jetstream.ConsumerConfig{Durable: "report"}
	named := jetstream.ConsumerConfig{Name: "report", InactiveThreshold: time.Hour}
	withoutAcks := jetstream.ConsumerConfig{Durable: "report", AckPolicy: jetstream.AckNonePolicy}
	for name, c := range map[string]struct {
		consumer jetstream.ConsumerConfig
		stream   collector.StreamConfig
		want     int
	}{
		"durable":                {durable, collector.StreamConfig{}, 30},
		"durable, but forgotten": {durable, collector.StreamConfig{Forget: time.Minute}, 0},
		"only a name":            {named, collector.StreamConfig{}, 0},
		"no acks":                {withoutAcks, collector.StreamConfig{}, 0},
		"no acks, but retention": {withoutAcks, collector.StreamConfig{Keep: "1h"}, 30},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "stream", "", func(w *world) {
				w.reconfigure(func(cfg *collector.Config) { cfg.Stream = c.stream })
				reader := testutil.Value(w.stream().CreateConsumer(w.Context(), c.consumer))
				k := w.newWorker()
				w.logAcrossRestart(k)
				w.close(k)
				time.Sleep(70 * time.Second)
				w.expectReceived(w.fetchPlain(reader), c.want)
			})
		})
	}
}

// A mirror, or a stream with a source, has what LOGS still holds when it connects, and all that follows.
func TestPlainCopyOfTheStream(t *testing.T) {
	for name, cfg := range map[string]jetstream.StreamConfig{
		"mirror": {Mirror: &jetstream.StreamSource{Name: "LOGS"}},
		"source": {Sources: []*jetstream.StreamSource{{Name: "LOGS"}}},
	} {
		for keep, want := range map[string]int{"": 31, "1h": 40} { // the purge leaves the last message
			t.Run(name+", keep="+keep, func(t *testing.T) {
				simulate(t, "stream", "", func(w *world) {
					w.reconfigure(func(c *collector.Config) { c.Stream.Keep = keep })
					k := w.newWorker()
					w.logBatches(10, k)
					time.Sleep(3 * time.Second) // for the purge
					reader := w.createAnalytics(cfg)
					w.logAcrossRestart(k)
					w.expectReceived(w.fetchPlain(reader), want)
				})
			})
		}
	}
}

// Without NoAck the stream replies too. Workers warn of that, but keep their records for the collector.
func TestPlainOwnStreamInDirectDelivery(t *testing.T) {
	for _, noAck := range []bool{true, false} {
		t.Run(fmt.Sprint("NoAck=", noAck), func(t *testing.T) {
			simulateDirectWithJetStream(t, func(w *world) {
				reader := w.createAnalytics(jetstream.StreamConfig{Subjects: []string{"logs.>"}, NoAck: noAck})
				var diagnostics testutil.Buffer
				k := w.newWorker(func(c *publisher.Config) { c.Diagnostics = slog.New(slog.NewTextHandler(&diagnostics, nil)) })
				w.logAcrossRestart(k)
				w.expectReceived(w.fetchPlain(reader), 30)
				if warned := strings.Contains(diagnostics.String(), "ignoring a reply"); warned == noAck {
					w.Errorf("got these diagnostics, want a warning of the stream's replies only without NoAck:\n%s", diagnostics.String())
				}
			})
		})
	}
}

// Workers do not wait for the analyst's stream, so what it refuses is only in the log.
func TestPlainOwnStreamMissesWhatExceedsItsLimits(t *testing.T) {
	simulateDirectWithJetStream(t, func(w *world) {
		reader := w.createAnalytics(jetstream.StreamConfig{
			Subjects: []string{"logs.>"}, NoAck: true, MaxMsgs: 5, Discard: jetstream.DiscardNew,
		})
		w.logAcrossRestart(w.newWorker())
		w.expectReceived(w.fetchPlain(reader), 5)
	})
}

func simulateDirectWithJetStream(t *testing.T, scenario func(*world)) {
	simulate(t, "direct", "", func(w *world) {
		w.stopCollector()
		w.reconfigureServer(func(o *server.Options) {
			o.JetStream = true
			o.NoSystemAccount = false
		})
		w.startCollector()
		scenario(w)
	})
}

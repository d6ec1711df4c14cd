package sim

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var onlyETL = record.Filter{Apps: []string{"etl"}}

// simulateWithoutRetention runs a scenario with a stream of 4 MiB that keeps only what is unread.
func simulateWithoutRetention(t *testing.T, scenario func(*world)) {
	simulate(t, "stream", "", func(w *world) {
		w.reconfigure(func(c *collector.Config) { c.Stream = collector.StreamConfig{MaxBytes: 4 << 20} })
		scenario(w)
	})
}

func (w *world) namedWorker(app, name string) *worker {
	return w.newWorker(func(c *publisher.Config) { c.App, c.Worker = app, name })
}

// logBatches has each worker in turn send a batch of one record, n times.
func (w *world) logBatches(n int, workers ...*worker) {
	for range n {
		for _, k := range workers {
			w.flush(k.log(1))
		}
	}
}

func (w *world) awaitPurge() {
	w.Helper()
	stream := w.stream()
	w.until("the purge", func() bool { return testutil.Value(stream.Info(w.Context())).State.Msgs == 1 })
}

func (w *world) expectGap(c *consumer.Consumer, want string) {
	w.Helper()
	if got := w.take(c, 1)[0]; !strings.Contains(got, want) {
		w.Fatalf("got %q, want a gap with %q", got, want)
	}
}

func (w *world) expectWarnings(diagnostics *testutil.Buffer, text string, want int) {
	w.Helper()
	if got := strings.Count(diagnostics.String(), text); got != want {
		w.Fatalf("got %d warnings with %q, want %d: %s", got, text, want, diagnostics)
	}
}

func TestLiveReaderHoldsStreamUntilItIsGone(t *testing.T) {
	long.Costly(t)
	simulateWithoutRetention(t, func(w *world) {
		c, link := w.consumer(consumer.Config{Filter: onlyETL})
		etl, web := w.namedWorker("etl", "a"), w.namedWorker("web", "a")
		w.logBatches(40, etl, web)
		w.close(etl)
		for n := 1; n <= 3; n++ { // too slow to ask the server for more
			time.Sleep(time.Minute)
			w.expectRecords(c, n, n)
		}
		w.expectRecords(c, 4, 40)
		ctx, cancel := context.WithTimeout(w.Context(), 5*time.Second)
		defer cancel()
		for rec, err := range c.Records(ctx) { // the end of the run
			w.Fatalf("got %v and error %v, want nothing more", rec, err)
		}
		w.awaitPurge()

		link.cut(2 * time.Minute)
		w.close(w.namedWorker("etl", "short").log(1))
		w.logBatches(2, web)
		w.awaitPurge()
		w.expectGap(c, "were purged")
	})
}

// An earlier release, or another client, reads through an ephemeral consumer without a checkpoint.
func TestEphemeralConsumerHoldsStreamForAMinute(t *testing.T) {
	simulateWithoutRetention(t, func(w *world) {
		cfg := jetstream.ConsumerConfig{AckPolicy: jetstream.AckNonePolicy, InactiveThreshold: time.Hour}
		testutil.Value(w.stream().CreateConsumer(w.Context(), cfg))
		w.logBatches(5, w.newWorker())
		time.Sleep(59 * time.Second)
		if first := w.stream().CachedInfo().State.FirstSeq; first != 1 {
			w.Errorf("the stream begins at %d, want 1", first)
		}
		w.awaitPurge()
	})
}

func TestFullStreamOverrunsOnlyReadersThatAreBehind(t *testing.T) {
	long.Costly(t)
	simulateWithoutRetention(t, func(w *world) {
		quiet, _ := w.consumer(consumer.Config{Filter: onlyETL})
		paused, _ := w.consumer(consumer.Config{Filter: record.Filter{Apps: []string{"web"}}})
		time.Sleep(3 * time.Second)
		web := w.namedWorker("web", "a")
		for range 250 { // three times the stream
			w.flush(web.log(1, slog.String("text", strings.Repeat("x", 50_000))))
		}
		w.flush(w.namedWorker("etl", "a").log(1))
		w.expectRecords(quiet, 1, 1)
		if got := strings.Join(w.take(paused, 20), "\n"); !strings.Contains(got, "were purged") {
			w.Errorf("the paused reader got\n%s\nwant a gap", got)
		}
	})
}

func TestPausedReaderDoesNotFillSmallStream(t *testing.T) {
	long.Costly(t)
	simulateWithoutRetention(t, func(w *world) {
		w.consumer(consumer.Config{})
		k, stream := w.newWorker(), w.stream()
		for range 200 { // each second, more than the quarter of the stream that a reader leaves free
			w.flush(k.log(1, slog.String("text", strings.Repeat("x", 50_000))))
			time.Sleep(30 * time.Millisecond)
			info := testutil.Value(stream.Info(w.Context()))
			if limit := uint64(info.Config.MaxBytes) / 10 * 9; info.State.Bytes > limit {
				w.Fatalf("the stream holds %d bytes, want at most %d", info.State.Bytes, limit)
			}
		}
	})
}

func TestSwitchToDirectDeliveryIsAGap(t *testing.T) {
	simulateWithoutRetention(t, func(w *world) {
		var all []*consumer.Consumer
		for _, cfg := range []consumer.Config{{}, {Filter: onlyETL}, {Durable: "d"}, {Group: "g"}} {
			c, _ := w.consumer(cfg)
			all = append(all, c)
		}
		w.reconfigure(func(c *collector.Config) { c.Delivery = "direct" })
		for _, c := range all {
			w.expectGap(c, "LOGBRAID_DELIVERY=direct")
		}
		time.Sleep(3 * time.Second)
		w.reconfigure(nil)
		w.flush(w.namedWorker("etl", "a").log(1))
		for _, c := range all {
			w.expectRecords(c, 1, 1)
		}
	})
}

func TestSharedDurableNameIsWarnedOf(t *testing.T) {
	simulateWithoutRetention(t, func(w *world) {
		start := func(cfg consumer.Config) (*testutil.Buffer, *link) {
			notes := &testutil.Buffer{}
			cfg.Diagnostics = slog.New(slog.NewTextHandler(notes, nil))
			_, link := w.consumer(cfg)
			time.Sleep(4500 * time.Millisecond)
			return notes, link
		}
		const warning = "same durable name"
		for _, cfg := range []consumer.Config{{Durable: "auto"}, {Durable: "manual", ManualCommit: true}} {
			_, killed := start(cfg)
			killed.cut(time.Hour)
			successor, _ := start(cfg)
			w.expectWarnings(successor, warning, 0)
			second, _ := start(cfg)
			w.expectWarnings(successor, warning, 1)
			w.expectWarnings(second, warning, 1)
		}
		start(consumer.Config{Group: "g"})
		member, _ := start(consumer.Config{Group: "g"})
		w.expectWarnings(member, warning, 0)
	})
}

func TestStatsShowLagOfDurableConsumers(t *testing.T) {
	simulateWithoutRetention(t, func(w *world) {
		w.consumer(consumer.Config{})
		w.consumer(consumer.Config{Group: "group"})
		w.consumer(consumer.Config{Durable: "quiet", Filter: onlyETL})
		auto, _ := w.consumer(consumer.Config{Durable: "auto"})
		manual, _ := w.consumer(consumer.Config{Durable: "manual", ManualCommit: true})
		k := w.newWorker()
		w.logBatches(9, k)
		w.close(k)                  // the tenth message
		w.expectRecords(auto, 1, 3) // it has not finished the third
		w.expectRecords(manual, 1, 6)
		testutil.Must(w, manual.Commit(w.Context()))
		time.Sleep(4 * time.Second)
		got := ""
		for _, c := range w.collector.Stats().Consumers {
			got += fmt.Sprintln(c.Name, c.Checkpoint, c.Pending, c.LagBytes > 0)
		}
		if want := "auto 2 8 true\ngroup 0 10 true\nmanual 6 4 true\nquiet 10 0 false\n"; got != want {
			w.Errorf("got name, checkpoint, pending and lag:\n%swant:\n%s", got, want)
		}
	})
}

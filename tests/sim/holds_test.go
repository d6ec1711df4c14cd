package sim

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// logLarge sends n batches of one record. 83 of them fill a stream of 4 MiB.
func (w *world) logLarge(k *worker, n int) {
	w.Helper()
	for range n {
		w.flush(k.log(1, slog.String("text", strings.Repeat("x", 50_000))))
	}
}

// expectLiveReader checks that stats list one live reader, and that it holds about as many bytes as the stream.
func (w *world) expectLiveReader(stalled bool, minBytes, maxBytes uint64) {
	w.Helper()
	stats := w.collector.Stats()
	if len(stats.LiveReaders) != 1 || stats.LiveReaders[0].Stalled != stalled {
		w.Fatalf("got live readers %+v, want one with Stalled: %t", stats.LiveReaders, stalled)
	}
	if held := stats.LiveReaders[0].HeldBytes; held < minBytes || stats.Stream.Bytes > maxBytes {
		w.Fatalf("the reader holds %d bytes and the stream %d, want %d to %d", held, stats.Stream.Bytes, minBytes, maxBytes)
	}
}

func TestForgottenReaderLeavesWorkersTheirRoom(t *testing.T) {
	simulateWithoutRetention(t, func(w *world) {
		c, _ := w.consumer(consumer.Config{})
		k := w.newWorker()
		w.logLarge(k, 55)
		time.Sleep(59 * time.Second)
		w.expectLiveReader(false, 2<<20, 3<<20)
		for range 2 { // a purge is not progress
			w.logLarge(k, 5)
			time.Sleep(10 * time.Second)
			w.expectLiveReader(true, 1<<19, 1<<20)
		}
		w.stopCollector()
		w.logLarge(k, 60)
		if got := strings.Join(w.take(c, 60), "\n"); !strings.Contains(got, "were purged") {
			w.Errorf("the reader got\n%s\nwant a gap", got)
		}
	})
}

// A long pause costs nothing within a quarter of the stream, and the next record restores three quarters.
func TestSlowReaderKeepsItsHold(t *testing.T) {
	long.Costly(t)
	simulateWithoutRetention(t, func(w *world) {
		c, _ := w.consumer(consumer.Config{})
		k := w.newWorker()
		w.logLarge(k, 18)
		time.Sleep(70 * time.Second)
		w.expectLiveReader(true, 1<<19, 1<<20)
		w.expectRecords(c, 1, 2)
		time.Sleep(3 * time.Second)
		w.logLarge(k, 40)
		for n := 3; n <= 5; n++ {
			w.expectRecords(c, n, n)
			time.Sleep(59 * time.Second)
			w.expectLiveReader(false, 2<<20, 3<<20)
		}
		w.restartServer(2*time.Minute, false)
		w.expectRecords(c, 6, 58)
	})
}

func TestStreamIsPurgedWhenReadersHaveAllConsumers(t *testing.T) {
	simulateWithoutRetention(t, func(w *world) {
		w.reconfigure(func(c *collector.Config) { c.Stream = collector.StreamConfig{MaxBytes: 4 << 20, Keep: "5s"} })
		time.Sleep(time.Second / 2)
		w.consumer(consumer.Config{Filter: onlyETL})
		info := w.stream().CachedInfo()
		info.Config.MaxConsumers = info.State.Consumers
		stream := testutil.Value(w.jetStream().UpdateStream(w.Context(), info.Config))
		if _, err := stream.CreateConsumer(w.Context(), jetstream.ConsumerConfig{}); err == nil {
			w.Fatal("the server allows another consumer, want none")
		}
		k := w.newWorker()
		w.logLarge(k, 100)
		w.close(k)
		w.awaitPurge()
		if stats := w.collector.Stats(); stats.Stream.Trouble != "" || len(stats.LiveReaders) > 0 {
			w.Errorf("got trouble %q and holds of %+v, want neither", stats.Stream.Trouble, stats.LiveReaders)
		}
	})
}

func TestProgressWithinOneMessageKeepsTheHold(t *testing.T) {
	long.Costly(t)
	simulateWithoutRetention(t, func(w *world) {
		c, _ := w.consumer(consumer.Config{})
		w.consumer(consumer.Config{Durable: "d", Filter: onlyETL}) // its cursor is not a live reader
		testutil.Value(w.jetStream().Publish(w.Context(), "logs.etl.a", []byte(strings.Repeat(`{"n":7}`+"\n", 9))))
		w.logLarge(w.newWorker(), 50)
		for range 3 {
			w.expectRecords(c, 7, 7)
			time.Sleep(50 * time.Second)
			w.expectLiveReader(false, 2<<20, 3<<20)
		}
	})
}

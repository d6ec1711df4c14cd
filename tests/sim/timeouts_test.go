package sim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// closeAndCheck closes a worker, and expects its records once and in order, with matching counters and no finding.
func (w *world) closeAndCheck(k *worker) {
	w.Helper()
	w.close(k)
	w.quiesce()
	n := uint64(k.logged)
	if s := k.Stats(); s.Logged != n || s.Acked != n || s.Dropped != 0 {
		w.Errorf("the worker has logged %d records and counts %+v", n, s)
	}
	if s := w.collector.Stats(); s.Logged != n || s.Written != n || s.Lost != 0 || s.Dropped != 0 {
		w.Errorf("the worker has logged %d records; the collector counts %+v", n, s.Counts)
	}
	if missing := w.missingRecords(); len(missing) > 0 {
		w.Error("missing:", missing)
	}
	w.expectVerdict("complete")
}

// consumer starts a consumer of the stream on a new link.
func (w *world) consumer(cfg consumer.Config) (*consumer.Consumer, *link) {
	w.Helper()
	l := w.newLink()
	cfg.Delivery, cfg.NATS = "stream", l.config()
	c, err := consumer.Start(w.Context(), cfg)
	testutil.Must(w, err)
	w.closers = append(w.closers, func() { _ = c.Close() })
	return c, l
}

// take returns a consumer's next n items: the field n of a record, or the text of a gap.
func (w *world) take(c *consumer.Consumer, n int) (got []string) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), 2*time.Minute)
	defer cancel()
	for rec, err := range c.Records(ctx) {
		if gap, ok := errors.AsType[*consumer.Gap](err); ok {
			got = append(got, "gap: "+gap.Error())
		} else {
			testutil.Must(w, err)
			number, _ := rec.Int("n")
			got = append(got, fmt.Sprint(number))
		}
		if len(got) == n {
			return got
		}
	}
	w.Fatalf("%d of %d items came: %q", len(got), n, got)
	return nil
}

// expectRecords checks that a consumer's next items are the records first to last, without a gap.
func (w *world) expectRecords(c *consumer.Consumer, first, last int) {
	w.Helper()
	var want []string
	for n := first; n <= last; n++ {
		want = append(want, fmt.Sprint(n))
	}
	if got := w.take(c, len(want)); !slices.Equal(got, want) {
		w.Fatalf("want %d to %d, got %q", first, last, got)
	}
}

// jetStream returns an operator's JetStream client.
func (w *world) jetStream() jetstream.JetStream {
	w.Helper()
	nc, err := nats.Connect("", nats.InProcessServer(w.newLink()))
	testutil.Must(w, err)
	w.closers = append(w.closers, nc.Close)
	js, err := jetstream.New(nc)
	testutil.Must(w, err)
	return js
}

func (w *world) stream() jetstream.Stream {
	w.Helper()
	st, err := w.jetStream().Stream(w.Context(), "LOGS")
	testutil.Must(w, err)
	return st
}

// The connection silently stops passing data. The worker notices within 15 seconds.
func TestConnectionHalfOpen(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		text := filepath.Join(w.socket.dir, "app.log")
		w.reconfigure(func(c *collector.Config) { c.Handlers = append(c.Handlers, "file://"+filepath.ToSlash(text)) })
		k := w.newWorker(func(c *publisher.Config) { c.Buffer = 1 << 20 })
		w.flush(k.log(1000))
		dials, began := k.link.dialCount(), time.Now()
		k.link.hang()
		k.log(1000)
		w.until("the worker to give up the dead connection", func() bool { return k.link.dialCount() > dials })
		if took := time.Since(began); took > 15*time.Second {
			w.Error("the worker noticed after", took)
		}
		w.closeAndCheck(k)

		lines := testutil.ReadFile(w, text)
		rows := 0
		for line := range strings.Lines(lines) {
			if fields := strings.Fields(line); slices.Contains(fields, "row") {
				rows++
				if !slices.Contains(fields, fmt.Sprint("n=", rows)) {
					w.Fatalf("row %d of the text log: %s", rows, line)
				}
			}
		}
		if rows != k.logged {
			w.Errorf("the text log has %d of %d rows", rows, k.logged)
		}
	})
}

// A killed consumer did not release its current message. It is redelivered before any newer one.
func TestDurableConsumerRedeliversAfterKill(t *testing.T) {
	simulate(t, "stream", "", func(w *world) {
		k := w.newWorker()
		w.flush(k.log(2))
		w.flush(k.log(2))
		w.flush(k.log(2))
		cfg := consumer.Config{Since: time.Unix(0, 0), Durable: "errors"}
		first, link := w.consumer(cfg)
		w.expectRecords(first, 1, 3)
		link.cut(time.Hour) // a kill, as far as the server can see
		second, _ := w.consumer(cfg)
		w.expectRecords(second, 3, 6)
	})
}

// The recreated stream reuses the sequence numbers of messages that were already read.
func TestConsumersDetectRecreatedStream(t *testing.T) {
	simulate(t, "stream", "", func(w *world) {
		w.stopCollector() // it would recreate the stream itself
		readers := map[string]*consumer.Consumer{}
		for name, cfg := range map[string]consumer.Config{
			"plain": {}, "durable": {Durable: "auto"}, "manual commit": {Durable: "manual", ManualCommit: true}, "group": {Group: "g"},
		} {
			readers[name], _ = w.consumer(cfg)
		}
		k := w.newWorker()
		for range 2 {
			w.flush(k.log(1))
		}
		for _, c := range readers {
			w.expectRecords(c, 1, 2)
		}
		time.Sleep(time.Second) // a stream is identified by its creation time
		js, st := w.jetStream(), w.stream()
		testutil.Must(w, js.DeleteStream(w.Context(), "LOGS"))
		synctest.Wait() // the server removes the stream's directories in the background
		_, err := js.CreateStream(w.Context(), st.CachedInfo().Config)
		testutil.Must(w, err)
		for range 3 {
			w.flush(k.log(1))
		}
		for name, c := range readers {
			if got := w.take(c, 4); !strings.Contains(got[0], "deleted and recreated") || !slices.Equal(got[1:], []string{"3", "4", "5"}) {
				w.Errorf("%s: %q", name, got)
			}
		}
	})
}

// A collector that has been gone too long no longer holds back the purge, and the log reports that.
func TestLongOfflineCollectorStopsBlockingPurge(t *testing.T) {
	const gone = "another collector is gone: the stream no longer keeps for it what its log lacks"
	simulate(t, "stream", "", func(w *world) {
		stream := collector.StreamConfig{Forget: time.Minute}
		w.reconfigure(func(c *collector.Config) { c.Stream = stream })
		dir := filepath.Join(w.root, "standby")
		standby, err := collector.Start(w.Context(), collector.Config{
			Dir: dir, Delivery: "stream", FSync: "never", NATS: w.newLink().config(), Stream: stream,
			Handlers: []string{"json://" + filepath.ToSlash(filepath.Join(dir, layout.DefaultLog))},
		})
		testutil.Must(w, err)
		w.closers = append(w.closers, func() { _ = standby.Close(w.Context()) })
		k := w.newWorker()
		w.flush(k.log(100))
		testutil.Must(w, standby.CatchUp(w.Context()))
		testutil.Must(w, standby.Close(w.Context()))
		w.flush(k.log(1000))
		time.Sleep(stream.Forget / 2)
		if w.countLogged(gone) != 0 || w.collector.Stats().Stream.Messages == 1 {
			w.Error("the standby is forgotten before its time")
		}
		w.until("the standby to be forgotten", func() bool { return w.countLogged(gone) == 1 })
		w.until("a purge", func() bool { return w.collector.Stats().Stream.Messages == 1 })
		w.closeAndCheck(k.log(1))
	})
}

// A durable consumer that is offline misses nothing, until its backlog would take the workers' space in the stream or it is
// forgotten.
func TestOfflineDurableConsumerDelaysPurge(t *testing.T) {
	analyst := consumer.Config{Since: time.Unix(0, 0), Durable: "analyst"}
	away := func(name string, stream collector.StreamConfig, scenario func(*world)) {
		t.Run(name, func(t *testing.T) {
			simulate(t, "stream", "", func(w *world) {
				w.reconfigure(func(c *collector.Config) { c.Stream = stream })
				c, _ := w.consumer(analyst)
				testutil.Must(w, c.Close())
				scenario(w)
			})
		})
	}
	beginsWithGap := func(w *world) {
		c, _ := w.consumer(analyst)
		if got := w.take(c, 1)[0]; !strings.HasPrefix(got, "gap") {
			w.Error("no gap before record", got)
		}
	}
	away("held", collector.StreamConfig{}, func(w *world) {
		k := w.newWorker()
		for range 3 {
			w.flush(k.log(400))
			time.Sleep(5 * time.Second) // several rounds of the purge loop
			w.until("all in the stream", func() bool { s := w.collector.Stats().Stream; return s.Messages == s.Committed })
		}
		w.closeAndCheck(k)
		c, _ := w.consumer(analyst)
		w.expectRecords(c, 1, 1200)
	})
	away("too far behind", collector.StreamConfig{MaxBytes: 4 << 20}, func(w *world) {
		k := w.newWorker(func(c *publisher.Config) { c.Buffer = 8 << 20 })
		w.closeAndCheck(k.log(600, slog.String("payload", strings.Repeat("x", 10_000))))
		beginsWithGap(w)
	})
	away("forgotten", collector.StreamConfig{Forget: time.Minute}, func(w *world) {
		w.closeAndCheck(w.newWorker().log(10))
		st := w.stream()
		w.until("a purge", func() bool { info, err := st.Info(w.Context()); return err == nil && info.State.FirstSeq > 1 })
		beginsWithGap(w)
	})
}

// Other subjects fill an operator's stream. The collector reports that, and recovers when there is space.
func TestStreamFullOfOtherSubjects(t *testing.T) {
	simulate(t, "stream", "", func(w *world) {
		w.stopCollector()
		w.restartServer(time.Second, true)
		js := w.jetStream()
		st, err := js.CreateStream(w.Context(), jetstream.StreamConfig{
			Name: "LOGS", Subjects: []string{"logs.>", "other"}, Discard: jetstream.DiscardNew, MaxBytes: 4 << 20,
			Metadata: map[string]string{"made-by": "logbraid"},
		})
		testutil.Must(w, err)
		for range 4 {
			_, err := js.Publish(w.Context(), "other", make([]byte, 1<<20-1000))
			testutil.Must(w, err)
		}
		w.settings = func(c *collector.Config) { c.Stream = collector.StreamConfig{} }
		w.nextDirectory()
		w.until("the trouble", func() bool { return strings.Contains(w.collector.Stats().Stream.Trouble, "it is full") })
		testutil.Must(w, st.Purge(w.Context(), jetstream.WithPurgeSubject("other")))
		w.close(w.newWorker().log(10, slog.String("payload", strings.Repeat("x", 10_000))))
		w.until("10 records", func() bool { return w.countLogged("row") == 10 })
		w.until("the end of the trouble", func() bool { return w.collector.Stats().Stream.Trouble == "" })
	})
}

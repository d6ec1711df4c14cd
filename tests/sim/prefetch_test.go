package sim

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func (w *world) consumerInfo(name string) *jetstream.ConsumerInfo {
	return testutil.Value(w.stream().Consumer(w.Context(), name)).CachedInfo()
}

// consumerWithKey returns the server's consumer that has a metadata key.
func (w *world) consumerWithKey(key string) (found *jetstream.ConsumerInfo) {
	w.Helper()
	for c := range w.stream().ListConsumers(w.Context()).Info() {
		if c.Config.Metadata[key] != "" {
			found = c
		}
	}
	if found == nil {
		w.Fatal("no consumer has the key", key)
	}
	return found
}

func (w *world) updateStream(change func(*jetstream.StreamConfig)) {
	config := w.stream().CachedInfo().Config
	change(&config)
	testutil.Value(w.jetStream().UpdateStream(w.Context(), config))
}

func TestPrefetchingReadersResumeAtTheBreak(t *testing.T) {
	simulateBacklog(t, 300, func(w *world) {
		for _, cfg := range []consumer.Config{{Durable: "d"}, {Group: "g"}} {
			cfg.Since = everything
			cfg.Filter = onlyETL
			first := 1
			for _, last := range []int{3, 60, 61, 200, 300} {
				c, _ := w.distantConsumer(cfg, farAway)
				w.expectRecords(c, first, last)
				testutil.Must(w, c.Close())
				first = last
			}
		}
	})
}

// The member has read all there is, so its request is waiting at the server when it closes.
func TestUncommittedBatchIsRedeliveredInOrder(t *testing.T) {
	simulateBacklog(t, 50, func(w *world) {
		for range 3 {
			c, _ := w.consumer(consumer.Config{Since: everything, Filter: onlyETL, Group: "g", ManualCommit: true})
			w.expectRecords(c, 1, 50)
			w.expectNothing(c)
			testutil.Must(w, c.Close())
		}
	})
}

func (w *world) expectNothing(c *consumer.Consumer) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), 5*time.Second)
	defer cancel()
	for rec, err := range c.Records(ctx) {
		w.Errorf("got %v and error %v, want nothing more", rec, err)
	}
}

func TestKilledDurableReaderRepeatsAboutASecond(t *testing.T) {
	simulateBacklog(t, 100, func(w *world) {
		cfg := consumer.Config{Since: everything, Filter: onlyETL, Durable: "d"}
		killed, link := w.distantConsumer(cfg, farAway)
		for rec := range killed.Records(w.Context()) {
			time.Sleep(time.Second / 10)
			if n, _ := rec.Int("n"); n == 50 {
				link.cut(time.Hour)
				break
			}
		}
		successor, _ := w.consumer(cfg)
		for rec, err := range successor.Records(w.Context()) {
			if n, _ := rec.Int("n"); n < 38 || n > 50 {
				w.Errorf("it resumes at %d with error %v, want 38 to 50", n, err)
			}
			break
		}
	})
}

func TestSlowMembersShareBacklogWithoutRedelivery(t *testing.T) {
	long.Costly(t)
	const backlog, members = 60, 3
	simulateBacklog(t, backlog, func(w *world) {
		for _, perRecord := range []time.Duration{200 * time.Millisecond, 7 * time.Second} {
			cfg := consumer.Config{Since: everything, Filter: onlyETL, Group: perRecord.String()}
			ctx, cancel := context.WithTimeout(w.Context(), perRecord*backlog/2)
			var loops sync.WaitGroup
			for range members { // the first has a head start
				c, _ := w.distantConsumer(cfg, farAway)
				loops.Go(func() {
					defer c.Close()
					share := 0
					for range c.Records(ctx) {
						share++
						time.Sleep(perRecord)
					}
					if share < 15 || share > 25 {
						w.Errorf("at %v a record, a member got %d, want 15 to 25", perRecord, share)
					}
				})
			}
			loops.Wait()
			cancel()
			if got := w.consumerInfo(cfg.Group).Delivered.Consumer; got != backlog {
				w.Errorf("at %v a record, got %d deliveries, want %d", perRecord, got, backlog)
			}
		}
	})
}

func TestStalledMemberKeepsItsMessagesAndBlocksNoOther(t *testing.T) {
	simulateBacklog(t, 1100, func(w *world) {
		cfg := consumer.Config{Since: everything, Filter: onlyETL, Group: "g", ManualCommit: true}
		stalled, _ := w.consumer(cfg)
		w.expectRecords(stalled, 1, 1050) // more than the server lets a consumer leave unacknowledged by default
		time.Sleep(10 * time.Second)
		w.expectRecords(stalled, 1051, 1100)
		time.Sleep(2 * time.Second)
		other, _ := w.consumer(cfg)
		testutil.Value(w.jetStream().Publish(w.Context(), "logs.etl.a", []byte(`{"n":1101}`)))
		w.expectRecords(other, 1101, 1101)
		testutil.Must(w, stalled.Commit(w.Context()))
		if info := w.consumerInfo("g"); info.Delivered.Consumer != 1101 || info.NumAckPending != 1 {
			w.Errorf("got %d deliveries and %d unacknowledged, want 1101 and 1", info.Delivered.Consumer, info.NumAckPending)
		}
	})
}

func TestPrefetchIsBoundedByBytes(t *testing.T) {
	simulateBacklog(t, 100, func(w *world) {
		js := w.jetStream()
		for range 36 {
			testutil.Value(js.Publish(w.Context(), "logs.etl.a", []byte(strings.Repeat("x", 512<<10))))
		}
		c, _ := w.consumer(consumer.Config{Since: everything, Filter: onlyETL, Durable: "d"})
		w.take(c, 115)
		time.Sleep(time.Second)
		if ahead := w.consumerWithKey(streams.CursorKey).Delivered.Consumer - 115; ahead < 1 || ahead > 16 {
			w.Errorf("%d messages of 512 KiB are prefetched, want 1 to 16", ahead)
		}
	})
}

func TestDurableReaderWorksWithoutASecondConsumer(t *testing.T) {
	simulateBacklog(t, 30, func(w *world) {
		cfg := consumer.Config{Since: everything, Filter: onlyETL, Durable: "d"}
		read := func(first, last, wantWarnings int) {
			w.Helper()
			var notes testutil.Buffer
			cfg.Diagnostics = slog.New(slog.NewTextHandler(&notes, nil))
			c, _ := w.consumer(cfg)
			w.expectRecords(c, first, last)
			testutil.Must(w, c.Close())
			w.expectWarnings(&notes, "max_consumers", wantWarnings)
		}
		read(1, 5, 0)
		inUse := w.stream().CachedInfo().State.Consumers
		w.updateStream(func(c *jetstream.StreamConfig) { c.MaxConsumers = inUse })
		read(5, 25, 1)
		w.updateStream(func(c *jetstream.StreamConfig) { c.MaxConsumers = -1 })
		read(25, 30, 0)
	})
}

func TestRunningReaderKeepsItsHolder(t *testing.T) {
	simulateBacklog(t, 5, func(w *world) {
		cfg := consumer.Config{Since: everything, Durable: "d", ManualCommit: true}
		c, _ := w.consumer(cfg)
		w.expectRecords(c, 1, 2)
		testutil.Must(w, c.Commit(w.Context()))
		w.expectRecords(c, 3, 5)

		holder := w.consumerInfo("d")
		holder.Config.InactiveThreshold = 5 * time.Second
		testutil.Value(w.stream().UpdateConsumer(w.Context(), holder.Config))
		time.Sleep(15 * time.Second)
		testutil.Must(w, w.stream().DeleteConsumer(w.Context(), "d")) // fails if the server found it inactive

		w.expectNothing(c)
		testutil.Must(w, c.Close())
		successor, _ := w.consumer(cfg)
		w.expectRecords(successor, 3, 5)
	})
}

func TestLiveReaderShowsProgressWithinAMessage(t *testing.T) {
	simulateBacklog(t, 0, func(w *world) {
		c, _ := w.consumer(consumer.Config{})
		threeRecords := strings.Repeat(`{"msg":"row"}`+"\n", 3)
		testutil.Value(w.jetStream().Publish(w.Context(), "logs.etl.a", []byte(threeRecords)))
		progress := func() string {
			time.Sleep(2 * time.Second)
			return w.consumerWithKey(streams.LiveKey).Config.Metadata[streams.ProgressKey]
		}
		for range 2 {
			before := progress()
			w.take(c, 1)
			after := progress()
			if idle := progress(); after == before || idle != after {
				w.Errorf("got progress %s, %s after a record and %s after a pause, want only the record to change it", before, after, idle)
			}
		}
	})
}

// As with log.Fatal in the loop, each process ends before its first periodic checkpoint.
func TestShortLivedDurableReadersMakeProgress(t *testing.T) {
	simulateBacklog(t, 50, func(w *world) {
		for roundTrip, want := range map[time.Duration]int{time.Millisecond: 33, farAway: 2} {
			cfg := consumer.Config{Since: everything, Filter: onlyETL, Durable: roundTrip.String()}
			killed, link := w.distantConsumer(cfg, roundTrip)
			for rec := range killed.Records(w.Context()) {
				if n, _ := rec.Int("n"); n == 40 {
					link.cut(time.Hour)
					break
				}
			}
			successor, _ := w.consumer(cfg)
			w.expectRecords(successor, want, 50)
		}
	})
}

// A program may return from main without Close.
func TestMemberHasAcknowledgedWhenItsLoopEnds(t *testing.T) {
	simulateBacklog(t, 50, func(w *world) {
		c, link := w.distantConsumer(consumer.Config{Since: everything, Filter: onlyETL, Group: "g"}, farAway)
		w.expectRecords(c, 1, 40)
		link.cut(time.Hour)
		time.Sleep(time.Second)
		if got := w.consumerInfo("g").AckFloor.Consumer; got != 39 {
			w.Errorf("got %d acknowledged messages, want 39", got)
		}
	})
}

// The holder is behind its checkpoint, as when the server or the role allows no reset.
func TestReaderWithoutASecondConsumerResumesAtTheCheckpoint(t *testing.T) {
	simulateBacklog(t, 9, func(w *world) {
		testutil.Value(w.stream().CreateConsumer(w.Context(), jetstream.ConsumerConfig{
			Durable:       "d",
			FilterSubject: "logs.>",
			MaxAckPending: 1,
			Metadata:      map[string]string{streams.CheckpointKey: "5"},
		}))
		inUse := w.stream().CachedInfo().State.Consumers
		w.updateStream(func(c *jetstream.StreamConfig) { c.MaxConsumers = inUse })
		c, _ := w.consumer(consumer.Config{Durable: "d"})
		w.expectRecords(c, 6, 9)
	})
}

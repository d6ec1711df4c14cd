package consumer

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/query/readahead"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startWithOneMessage returns a stream that has 1,000 records in one message, and the configuration of a durable reader.
func startWithOneMessage(t *testing.T) (*server.Server, jetstream.Stream, Config) {
	s := startServer(t, nil)
	st := makeStream(t, s)
	newSender(t, s, "w").store(span(1, 1000)...)
	cfg := Config{Delivery: "stream", Durable: "d", Since: time.Unix(0, 0)}
	cfg.NATS.URL = s.ClientURL()
	return s, st, cfg
}

func TestDurableStreamReaderResumesWithinMessage(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		manual bool
		finish func(*testing.T, *Consumer) // after a loop over 20 records, and before Close
		step   int
	}{
		"close":         {step: 19, finish: func(*testing.T, *Consumer) {}},
		"exit":          {step: 19, finish: func(_ *testing.T, c *Consumer) { c.stream.nc.Close() }},
		"another loop":  {step: 24, finish: func(t *testing.T, c *Consumer) { take(t, c, 5) }},
		"commit":        {step: 20, finish: func(t *testing.T, c *Consumer) { testutil.Must(t, c.Commit(t.Context())) }},
		"manual commit": {step: 0, manual: true, finish: func(*testing.T, *Consumer) {}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, cfg := startWithOneMessage(t)
			cfg.ManualCommit = test.manual
			for i := range 3 {
				c := start(t, s, cfg)
				if got, want := take(t, c, 20)[0], fmt.Sprint("w ", 1+i*test.step); got != want {
					t.Fatalf("start %d begins at %s, want %s", i+1, got, want)
				}
				test.finish(t, c)
				testutil.Must(t, c.Close())
			}
		})
	}
}

func TestSlowStreamReaderSavesWithinMessage(t *testing.T) {
	t.Parallel()
	for _, readsAhead := range []bool{false, true} {
		t.Run(fmt.Sprint("readsAhead=", readsAhead), func(t *testing.T) {
			t.Parallel()
			s, st, cfg := startWithOneMessage(t)
			ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
			defer cancel()
			window := readahead.New(func() {})
			handled := uint64(49)
			if readsAhead {
				ctx = readahead.NewContext(ctx, window)
				handled = 7
			}
			c := testutil.Value(Start(ctx, cfg))
			defer c.Close()
			for rec := range c.Records(ctx) {
				window.Send()
				if rec.Seq < 50 {
					continue
				}
				window.Ack(7)
				testutil.Until(t, "the periodic checkpoint", func() bool {
					metadata := testutil.Value(st.Consumer(t.Context(), "d")).CachedInfo().Config.Metadata
					return parseRunSeq(metadata[durableReader.partialKey()]).seq >= handled
				})
				c.stream.nc.Close() // nothing more is saved
				window.End()
				break
			}
			expectNext(t, start(t, s, cfg), fmt.Sprint("w ", handled+1))
		})
	}
}

func TestShortStreamLoopsCostNoRoundTripEach(t *testing.T) {
	s, _, cfg := startWithOneMessage(t)
	c := start(t, s, cfg)
	const loops = 400
	for range loops {
		take(t, c, 2)
	}
	if sent := c.stream.nc.Stats().OutMsgs; sent >= loops {
		t.Errorf("%d loops sent %d messages, want fewer than one each", loops, sent)
	}
}

package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The handler takes 80 MB/s, or 4 MB in each round trip.
func TestFastDistantReaderNeverWaitsAndHoldsBoundedBytes(t *testing.T) {
	long.Costly(t)
	const (
		size       = 200_000
		perMessage = 2500 * time.Microsecond
		warmUp     = 200
		measured   = 100
		maxAhead   = 12 << 20 / size
	)
	simulateBacklog(t, 0, func(w *world) {
		w.updateStream(func(c *jetstream.StreamConfig) { c.MaxBytes = -1 })
		js := w.jetStream()
		line := fmt.Appendf(nil, `{"msg":%q}`, strings.Repeat("x", size))
		for range warmUp + measured + 2*maxAhead {
			testutil.Value(js.Publish(w.Context(), "logs.etl.a", line))
		}
		for name, cfg := range map[string]consumer.Config{"durable": {Durable: "d"}, "group": {Group: "g"}} {
			cfg.Since = everything
			c, _ := w.distantConsumer(cfg, farAway)
			var takenAt []time.Time
			for _, err := range c.Records(w.Context()) {
				testutil.Must(w, err)
				takenAt = append(takenAt, time.Now())
				if len(takenAt) > warmUp+measured {
					break
				}
				time.Sleep(perMessage)
			}
			if took := takenAt[warmUp+measured].Sub(takenAt[warmUp]); took > measured*perMessage {
				w.Errorf("%s: %d messages took %v, want the handler's %v", name, measured, took, measured*perMessage)
			}
			time.Sleep(time.Second)
			cursor := cfg.Group
			if cursor == "" {
				cursor = w.consumerWithKey(streams.CursorKey).Name
			}
			if ahead := int(w.consumerInfo(cursor).Delivered.Consumer) - len(takenAt); ahead > maxAhead {
				w.Errorf("%s: %d messages are prefetched, want at most %d", name, ahead, maxAhead)
			}
			testutil.Must(w, c.Close())
		}
	})
}

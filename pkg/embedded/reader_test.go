package embedded

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The log directory has everything that a reader needs to connect. It reads live in direct delivery, and from the beginning
// in stream delivery.
func TestReaderConnectsByLogDirectory(t *testing.T) {
	for _, delivery := range []string{collector.DeliveryDirect, collector.DeliveryStream} {
		t.Run(delivery, func(t *testing.T) {
			cfg := testConfig(filepath.Join(t.TempDir(), "logs"))
			cfg.Delivery = delivery
			m := start(t, cfg)
			p, err := m.Publisher("w1")
			testutil.Must(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
			defer cancel()
			if delivery == collector.DeliveryStream {
				p.Logger("x").Info("before")
				testutil.Must(t, p.Flush(ctx))
			}
			read, err := consumer.ConfigFromEnv(m.ReaderEnv())
			testutil.Must(t, err)
			read.Filter = record.Filter{Loggers: []string{"x"}}
			if delivery == collector.DeliveryStream {
				read.Since = time.Unix(0, 0)
			}
			c, err := consumer.Start(ctx, read)
			testutil.Must(t, err)
			defer c.Close()
			p.Logger("x").Info("after")
			want := []string{"before", "after"}
			if delivery == collector.DeliveryDirect {
				want = want[1:]
			}
			for rec, err := range c.Records(ctx) {
				testutil.Must(t, err)
				if rec.Msg != want[0] || rec.Worker != "w1" {
					t.Fatalf("got %s, want %q", rec.Line, want[0])
				}
				if want = want[1:]; len(want) == 0 {
					break
				}
			}
		})
	}
}

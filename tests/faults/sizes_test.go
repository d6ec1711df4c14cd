//go:build unix

package faults

import (
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Records are empty, over the size limit, or 64 MiB long, and batches would exceed the server's max_payload. An oversized
// record is truncated and marked as such, and does not block later records.
func TestRecordsOfAnySize(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, sizes)
}

func sizes(t *testing.T, delivery string) {
	for _, test := range []struct{ name, config string }{
		{"default", ""},
		{"small max_payload", "max_payload: 65536\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := harness.ExternalWithServer(harness.StartServer(t, harness.ServerSpec{Store: t.TempDir(), Config: test.config + "max_pending: 64MB\n"}), harness.CollectorSpec{Delivery: delivery})
			pub, err := publisher.New(publisher.Config{App: "etl", Worker: "w1", NATS: natsconn.Config{URL: r.Proxy.URL()}, BlockTimeout: harness.HangTimeout})
			testutil.Must(t, err)
			rows, err := harness.NewLedgerPublisher(pub, r.Ledgers)
			testutil.Must(t, err)
			log := pub.Logger("sizes")
			sizes := []int{0, 1, 60_000, 65_500, 66_000, 255 << 10, 256 << 10, 257 << 10, 1 << 20, 64 << 20}
			for _, n := range sizes {
				log.Info("size", slog.Int("n", n), slog.String("pad", strings.Repeat("x", n)))
				testutil.Must(t, rows.LogRows(100, 60))
			}
			log.Info("")
			log.Info(strings.Repeat("m", 64<<20))
			ctx, cancel := timeoutContext()
			defer cancel()
			testutil.Must(t, errors.Join(rows.LogRows(1000, 60), rows.Close(ctx)))
			s := pub.Stats()
			if s.Dropped != 0 {
				t.Errorf("dropped: %+v", s.Drops)
			}
			r.Collector.CatchUp()
			stats := r.Collector.Stats()
			r.Collector.Stop()
			harness.Check(t, r.Ledgers, r.Logs...)
			if stats.Written != s.Logged || stats.Rejected != 0 {
				t.Errorf("logged %d, written %d, rejected %d", s.Logged, stats.Written, stats.Rejected)
			}
			b := testutil.ReadFile(t, r.Logs[0].Path)
			found := 0
			for line := range strings.Lines(b) {
				if !strings.Contains(line, `"logger":"sizes"`) {
					continue
				}
				var v struct {
					Msg       string
					N         int
					Pad       string
					Truncated bool
					Original  int `json:"original_length"`
				}
				testutil.Must(t, json.Unmarshal([]byte(line), &v))
				found++
				whole := len(v.Pad) == v.N && len(v.Msg) < 100
				if whole == v.Truncated || v.Truncated && v.Original < max(v.N, 60_000) {
					t.Errorf("n %d: %d bytes, truncated %v, original_length %d", v.N, len(v.Pad), v.Truncated, v.Original)
				}
				if len(line) > 256<<10+1 {
					t.Errorf("a line of %d bytes", len(line))
				}
			}
			if found != len(sizes)+2 {
				t.Errorf("%d records of %d", found, len(sizes)+2)
			}
		})
	}
}

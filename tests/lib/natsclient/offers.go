package natsclient

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// OffersToGather watches the batches that reach the master of a log directory, whose workers must be logging steadily. It reports
// whether one offers to gather. Unless want is set, it stops after far more batches than a worker takes to become steady.
func OffersToGather(t testing.TB, dir string, want bool) bool {
	t.Helper()
	read := func(path ...string) string {
		return strings.TrimSpace(testutil.ReadFile(t, layout.StatePath(dir, path...)))
	}
	nc := Connect(t, read(layout.AddressFile), nats.Token(read(layout.TokensDir, "=reader")))
	var batches, offers atomic.Int64
	_, err := nc.Subscribe(wire.DefaultPrefix+".>", func(m *nats.Msg) {
		batches.Add(1)
		if b, _ := wire.ParseBatch(m.Header.Get(wire.HeaderName)); b.Gathers {
			offers.Add(1)
		}
	})
	testutil.Must(t, err)
	testutil.Until(t, "the batches of a steady worker", func() bool { return offers.Load() > 0 || !want && batches.Load() > 100 })
	return offers.Load() > 0
}

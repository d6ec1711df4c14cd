package collector

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/memory"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCloseWaitsBrieflyForScanOfBuffers(t *testing.T) {
	for name, c := range map[string]struct{ scan, timeout, want time.Duration }{
		"slow scan":     {scan: time.Second, timeout: time.Minute, want: time.Second},
		"hung volume":   {scan: time.Hour, timeout: time.Minute, want: bufferWatchWait},
		"short timeout": {scan: time.Hour, timeout: time.Second, want: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				memory.AcquireBallast() // as Start does
				collector := &Collector{writer: newRig(t, t.TempDir(), "json://DIR/app.jsonl").writer, bufferWatchDone: make(chan struct{})}
				scan := time.AfterFunc(c.scan, func() { close(collector.bufferWatchDone) })
				defer scan.Stop()
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()

				began := time.Now()
				testutil.Must(t, collector.release(ctx))
				if got := time.Since(began); got != c.want {
					t.Errorf("waited for %v, want %v", got, c.want)
				}
			})
		})
	}
}

package publisher

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestEarlyErrorsKeepToTheAllowance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Publisher{cfg: Config{firstRunAt: time.Now()}} // without a sender, so each wait times out
		p.ring = testutil.Value(ring.New(minBuffer, record.Identity{App: "etl", Worker: "w1", Run: "0000000000"}))
		defer p.ring.Close()
		testutil.Value(p.ring.Append([]byte(`{"msg":"failed"`), 100))
		p.connected.Store(true)
		p.earlyErrorsWait.Store(true)
		waitsWithin := func(d time.Duration) (waits int) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Millisecond) {
				began := time.Now()
				if p.earlyErrorsWait.Load() {
					p.awaitEarlyError()
				}
				waits += int(time.Since(began) / errorAckWait)
			}
			return waits
		}
		got := [3]int{waitsWithin(time.Second), waitsWithin(9 * time.Second), waitsWithin(10 * time.Second)}
		if want := [3]int{10, 9, 0}; got != want {
			t.Errorf("got %v waits in the first second, in the next nine and later, want %v", got, want)
		}
	})
}

package page

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Each reader works for ten seconds, and waits for its client in between.
func TestRemoteReadersShareOneBudget(t *testing.T) {
	for _, c := range []struct {
		readers    int
		idle, want time.Duration
	}{{1, 0, 20 * time.Second}, {8, 0, 160 * time.Second}, {1, time.Second, 1020 * time.Second}} {
		synctest.Test(t, func(t *testing.T) {
			var budget scanBudget
			var readers sync.WaitGroup
			began := time.Now()
			for range c.readers {
				readers.Go(func() {
					var waited time.Duration
					pace := budget.newPacer(t.Context(), func() time.Duration { return waited })
					for range 1000 {
						time.Sleep(10*time.Millisecond + c.idle)
						waited += c.idle
						pace()
					}
				})
			}
			readers.Wait()
			if took := time.Since(began); took != c.want {
				t.Errorf("%+v took %v", c, took)
			}
		})
	}
}

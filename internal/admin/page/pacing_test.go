package page

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSearchSleepsAsLongAsItWorksUntilCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		progress := withPacing(ctx, nil)
		workOneSecond := func() time.Duration {
			began := time.Now()
			for range 100 {
				time.Sleep(10 * time.Millisecond)
				progress(0, 0)
			}
			return time.Since(began)
		}
		if took := workOneSecond(); took != 2*time.Second {
			t.Errorf("the search took %v, want 2s", took)
		}
		cancel()
		if took := workOneSecond(); took != time.Second {
			t.Errorf("the canceled search took %v, want 1s", took)
		}
	})
}

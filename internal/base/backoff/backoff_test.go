package backoff

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoff(t *testing.T) {
	plain := Backoff{First: time.Second, Max: 5 * time.Second}
	jittered := plain
	for range 2 {
		for _, want := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 5 * time.Second, 5 * time.Second} {
			if got := plain.Next(); got != want {
				t.Errorf("pause %v, want %v", got, want)
			}
			if got := jittered.NextJittered(); got < want || got > want*3/2 {
				t.Errorf("jittered pause %v, want %v and up to half of it", got, want)
			}
		}
		plain.Reset()
		jittered.Reset()
	}
}

// The context stays alive as long as the count keeps growing.
func TestUntilStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delivered atomic.Uint64
		start := time.Now()
		ctx, cancel := WithStallTimeout(t.Context(), 5*time.Second, delivered.Load)
		defer cancel()
		for range 10 {
			time.Sleep(4 * time.Second) // virtual
			delivered.Add(1)
		}
		<-ctx.Done()
		if took := time.Since(start); took < 45*time.Second || took > 50*time.Second || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			t.Errorf("%v after %v", context.Cause(ctx), took)
		}
	})
}

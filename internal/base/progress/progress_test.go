package progress

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// The context stays alive as long as the count keeps growing.
func TestContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delivered atomic.Uint64
		start := time.Now()
		ctx, cancel := Context(t.Context(), 5*time.Second, delivered.Load)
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

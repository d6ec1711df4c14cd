package publisher

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

func TestBatchIntervalGrowsWithBusyWorkers(t *testing.T) {
	var f fleet
	now := time.Now()
	for _, step := range []struct {
		call  wire.RollCall
		after time.Duration
		want  time.Duration
	}{
		{wire.RollCall{Collector: "a", ActiveWorkerCount: 16}, 0, 5 * time.Millisecond},
		{wire.RollCall{Collector: "b", ActiveWorkerCount: 50}, 0, 35 * time.Millisecond},
		{wire.RollCall{Collector: "b", ActiveWorkerCount: 10_000}, 0, 100 * time.Millisecond},
		{wire.RollCall{Collector: "a", ActiveWorkerCount: 4}, time.Minute, 5 * time.Millisecond}, // b is gone
	} {
		now = now.Add(step.after)
		if f.recordRollCall(step.call, now); f.batchInterval(now) != step.want {
			t.Errorf("after %+v: %v, want %v", step.call, f.batchInterval(now), step.want)
		}
	}
}

func TestErrorAckWaitsAreRateLimited(t *testing.T) {
	var limiter ackWaitLimiter
	now, confirmed := time.Now(), 0
	for i := range 5001 {
		if limiter.allow(now.Add(time.Duration(i) * time.Millisecond)) {
			confirmed++
		}
	}
	if confirmed != errorAckBurst+5 {
		t.Errorf("got %d confirmed in five seconds, want %v", confirmed, errorAckBurst+5)
	}
}

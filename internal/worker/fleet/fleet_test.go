package fleet

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

func TestBatchIntervalGrowsWithBusyWorkers(t *testing.T) {
	var f Fleet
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
		if f.RecordRollCall(step.call, now); f.BatchInterval(now) != step.want {
			t.Errorf("after %+v: %v, want %v", step.call, f.BatchInterval(now), step.want)
		}
	}
}

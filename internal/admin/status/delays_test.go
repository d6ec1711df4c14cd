package status

import (
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
)

func TestDelayQuantiles(t *testing.T) {
	var d collector.Delays
	add := func(step time.Duration, n uint64) {
		d.Records[slices.Index(collector.DelaySteps[:], step)] += n
		d.Seconds += step.Seconds() * float64(n)
	}
	if got := DelayQuantile(d, 1); got != 0 {
		t.Errorf("with no records: got %v, want 0", got)
	}
	add(time.Millisecond, 99)
	add(2*time.Second, 1)
	for share, want := range map[float64]time.Duration{0.5: time.Millisecond, 0.99: time.Millisecond, 1: 2 * time.Second} {
		if got := DelayQuantile(d, share); got != want {
			t.Errorf("quantile %v: got %v, want %v", share, got, want)
		}
	}
	before := d
	add(time.Hour, 1)
	if newest := DelaysSince(d, before); DelayQuantile(newest, 0.5) != time.Hour || int(newest.Seconds+0.5) != 3600 {
		t.Errorf("newest: got %+v, want a median and a sum of 1h", newest)
	}
}

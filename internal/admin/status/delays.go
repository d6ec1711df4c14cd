package status

import (
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
)

// DelaysSince returns the difference between d and an earlier snapshot.
func DelaysSince(d, earlier collector.Delays) collector.Delays {
	for i, n := range earlier.Records {
		d.Records[i] -= n
	}
	d.Seconds -= earlier.Seconds
	return d
}

// DelayQuantile returns the latency quantile for share (0 to 1), rounded up to its bucket's bound. It returns 0 if there are no
// records.
func DelayQuantile(d collector.Delays, share float64) time.Duration {
	var all, sum uint64
	for _, n := range d.Records {
		all += n
	}
	for i, n := range d.Records {
		sum += n
		if all > 0 && float64(sum) >= share*float64(all) {
			return collector.DelaySteps[i]
		}
	}
	return 0
}

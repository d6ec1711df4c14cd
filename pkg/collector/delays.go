package collector

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// DelaySteps are the bounds by which [Delays] counts.
var DelaySteps = [...]time.Duration{
	100 * time.Microsecond, 200 * time.Microsecond, 500 * time.Microsecond,
	time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond,
	10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, time.Minute, time.Hour, 24 * time.Hour,
}

// Delays say how long records took from the log call to the commit. All records of a batch count with the delay of its oldest, so
// none took longer. Where a worker's clock is ahead of the collector's, a negative delay counts as none.
type Delays struct {
	Records [len(DelaySteps)]uint64 `json:"records"` // by DelaySteps: at most so long; the last has the longer ones, too
	Seconds float64                 `json:"seconds"` // the sum of all
}

// Since returns what was counted after an earlier moment.
func (d Delays) Since(earlier Delays) Delays {
	for i, n := range earlier.Records {
		d.Records[i] -= n
	}
	d.Seconds -= earlier.Seconds
	return d
}

// Within returns the time in which a share of the records was committed, rounded up to the next step; 0 when there are none.
func (d Delays) Within(share float64) time.Duration {
	var all, sum uint64
	for _, n := range d.Records {
		all += n
	}
	for i, n := range d.Records {
		sum += n
		if all > 0 && float64(sum) >= share*float64(all) {
			return DelaySteps[i]
		}
	}
	return 0
}

// A wait is a batch that waits for its commit.
type wait struct {
	since   time.Time // the log call of its oldest record
	records int
}

func newWait(lines []byte, records int) wait {
	head, _ := jsonline.ScanHead(lines)
	since, err := time.Parse(time.RFC3339Nano, string(head.Time))
	if err != nil {
		records = 0 // no publisher of ours writes such a time
	}
	return wait{since, records}
}

// add counts batches that are committed now.
func (d *Delays) add(waits []wait) {
	now := time.Now()
	for _, w := range waits {
		delay := max(0, now.Sub(w.since))
		i, _ := slices.BinarySearch(DelaySteps[:], delay)
		d.Records[min(i, len(DelaySteps)-1)] += uint64(w.records)
		d.Seconds += delay.Seconds() * float64(w.records)
	}
}

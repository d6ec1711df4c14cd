package collector

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// DelaySteps are the upper bounds of the buckets of [Delays].
var DelaySteps = [...]time.Duration{
	100 * time.Microsecond, 200 * time.Microsecond, 500 * time.Microsecond,
	time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond,
	10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, time.Minute, time.Hour, 24 * time.Hour,
}

// Delays is a histogram of the latency from the log call to the commit. Every record of a batch counts with the latency of the
// oldest one, so the values are upper bounds. A negative latency, from a worker whose clock is ahead, counts as zero.
type Delays struct {
	Records [len(DelaySteps)]uint64 `json:"records"` // per bucket of DelaySteps; the last also counts longer delays
	Seconds float64                 `json:"seconds"` // the sum of all delays
}

// A delaySample is a batch that waits for its commit.
type delaySample struct {
	loggedAt    time.Time // the log call of its oldest record
	recordCount int
}

func newDelaySample(lines []byte, records int) delaySample {
	head, _ := jsonline.ScanHead(lines)
	since, err := time.Parse(time.RFC3339Nano, string(head.Time))
	if err != nil {
		records = 0 // no publisher of ours writes such a time
	}
	return delaySample{since, records}
}

// add counts batches that are committed now.
func (d *Delays) add(samples []delaySample) {
	now := time.Now()
	for _, w := range samples {
		delay := max(0, now.Sub(w.loggedAt))
		i, _ := slices.BinarySearch(DelaySteps[:], delay)
		d.Records[min(i, len(DelaySteps)-1)] += uint64(w.recordCount)
		d.Seconds += delay.Seconds() * float64(w.recordCount)
	}
}

//go:build unix

package harness

import (
	"fmt"
	"slices"
	"time"
)

// Latency summarizes the durations of log calls.
type Latency struct {
	Calls               int
	P50, P99, P999, Max time.Duration
}

func summary(calls []time.Duration) Latency {
	if len(calls) == 0 {
		return Latency{}
	}
	slices.Sort(calls)
	at := func(q float64) time.Duration { return calls[int(q*float64(len(calls)-1))] }
	return Latency{len(calls), at(0.5), at(0.99), at(0.999), at(1)}
}

func (l Latency) String() string {
	return fmt.Sprintf("%d calls: p50 %v, p99 %v, p99.9 %v, max %v", l.Calls, l.P50, l.P99, l.P999, l.Max)
}

package main

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// lateAfter is how much older than an earlier line of the file a record may be, and still count as in order.
const lateAfter = 10 * time.Millisecond

// steadyLatency measures what gathering costs: the latency of steady records and of the warnings among them, and their order.
func steadyLatency(ctx context.Context, b *Bench) ([]Result, error) {
	staggered := func(batchWait string) func(context.Context, *Round) (string, error) {
		return func(ctx context.Context, r *Round) (string, error) {
			r.stagger = steadyStagger
			return logbraid(setup{Env: []string{withLogrus, batchWait}})(ctx, r)
		}
	}
	systems := []Contestant{
		{Name: steadyHeadings[steadyDefault], Run: staggered(defaultBatchWait)},
		{Name: steadyHeadings[steadyLongWait], Run: staggered(longBatchWait)},
	}
	shown := len(systems)
	if dir := releaseDir(b); dir != "" {
		systems = append(systems, asReleased(systems[0], dir))
	}
	seen := make([][]arrival, len(systems))
	for range b.Rounds {
		for i, system := range systems {
			arrivals, _, err := b.measureArrivals(ctx, system, Load{Workers: b.Load.Workers, Records: 500, Pace: 10 * time.Millisecond})
			if err != nil {
				return nil, fmt.Errorf("latency of %s: %w", system.Name, err)
			}
			seen[i] = append(seen[i], arrivals...)
		}
	}
	row := func(what string, limit float64, figure func([]arrival) float64) Result {
		r := Result{What: steadyGoName(b, 100) + ": " + what, Got: figure(seen[0]), Limit: limit, AtMost: true}
		var others []string
		for i, system := range systems {
			r.BySize = append(r.BySize, SizedFigure{system.Name, figure(seen[i])})
			others = append(others, system.Name+": "+formatNumber(figure(seen[i])))
		}
		r.BySize = r.BySize[:shown]
		r.Detail = strings.Join(others[1:], "; ")
		return r
	}
	return []Result{
		row("latency of info, p50, ms", noLimit, func(all []arrival) float64 { return medianLatency(all, false) }),
		row("latency of a warning, p50, ms", noLimit, func(all []arrival) float64 { return medianLatency(all, true) }),
		row("lines more than 10 ms out of order, %", 1, latePercent),
	}, nil
}

// medianLatency returns that of the warnings or of the other records, in milliseconds.
func medianLatency(all []arrival, ofWarnings bool) float64 {
	var millis []float64
	for _, a := range all {
		if a.isWarning == ofWarnings {
			millis = append(millis, 1e3*a.latency.Seconds())
		}
	}
	return median(millis)
}

// latePercent returns the share of the records that are more than lateAfter older than one before them.
func latePercent(all []arrival) float64 {
	var newest time.Time
	late := 0
	for _, a := range all {
		if a.calledAt.After(newest) {
			newest = a.calledAt
		} else if newest.Sub(a.calledAt) > lateAfter {
			late++
		}
	}
	return 100 * float64(late) / float64(len(all))
}

package main

import (
	"context"
	"fmt"
)

// slowdownRate is the records a second of each CPU-bound worker.
const slowdownRate = 100

// slowdown measures how much longer CPU-bound workers take if they log, with each system of the measure "steady".
// The workers spin on the clock between records, and add up that time without gaps over 2 µs. That loop does not show the
// cost of cache misses.
func slowdown(ctx context.Context, b *Bench) ([]Result, error) {
	busy := b.withBusyWorkers()
	row := steadyGoRow(busy, slowdownRate, noLimit, "")
	percent, err := busy.slowdowns(ctx, steadyHeadings[:], row.runs[:])
	if err != nil {
		return nil, err
	}
	return []Result{steadySamples(percent).result(row.name + ": slowdown, %")}, nil
}

// withBusyWorkers returns the bench with workers that compute between their records.
func (b *Bench) withBusyWorkers() *Bench {
	busy := *b
	busy.Load.Busy = true
	return &busy
}

// slowdowns returns a percentage for each run and round. Each round begins with workers that do not log, so what the
// machine itself takes from them does not count.
func (b *Bench) slowdowns(ctx context.Context, names []string, runs []steadyRun) ([][]float64, error) {
	percent := make([][]float64, len(runs))
	for round := range b.Rounds {
		baseline, err := b.computingTime(ctx, round, "no logging", b.steadyGo(0, runAppend(withLogrus)))
		if err != nil {
			return nil, err
		}
		for i, run := range runs {
			computed, err := b.computingTime(ctx, round, names[i], run)
			if err != nil {
				return nil, err
			}
			percent[i] = append(percent[i], 100*(baseline/computed-1))
		}
	}
	return percent, nil
}

// computingTime returns for how many milliseconds a second the busy workers of a run compute.
func (b *Bench) computingTime(ctx context.Context, round int, name string, run steadyRun) (float64, error) {
	c, err := run(ctx)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	if c.computedMillis == 0 {
		return 0, fmt.Errorf("%s: the workers reported no computing time", name)
	}
	fmt.Fprintf(b.Progress, "round %d %-28s computed for %6.1f of %6.1f CPU ms/s\n", round+1, name, c.computedMillis, c.cpuMillis)
	return c.computedMillis, nil
}

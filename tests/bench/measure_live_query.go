package main

import (
	"context"
	"fmt"
	"time"
)

// liveQuery compares an open status page that repeats a query with one that has none, while the master writes 100,000
// records/s. The query reads the whole log, so the run lasts long enough for several repeats.
func liveQuery(ctx context.Context, b *Bench) ([]Result, error) {
	view, tail := pageRoute("view"), pageRoute("live")
	query := withQueryPause(pageRoute("query?func=count+p95(seq)&by=worker&every=1s"))
	load := Load{Workers: 4, Records: min(b.Load.Records, 500_000), Pace: 40 * time.Microsecond}
	var delays, cpus [2][]float64 // without the query, with it
	for n := range b.Rounds {
		for i, c := range []Contestant{readBy(view, tail), readBy(view, tail, query)} {
			seen, sample, err := b.measureLatencies(ctx, c, load)
			if err != nil {
				return nil, err
			}
			delay, cpu := quantile(seen, 0.99), sample.CPU-sample.WorkerCPU
			fmt.Fprintf(b.Progress, "round %d, %d live queries: p99 %v, master %v of CPU\n", n+1, i, delay, cpu)
			delays[i] = append(delays[i], 1e3*delay.Seconds())
			cpus[i] = append(cpus[i], cpu.Seconds())
		}
	}
	compare := func(what string, limit float64, samples [2][]float64, unit string) Result {
		return compareCosts(what+", with a live query", Pair{"the page without one", median(samples[1]), median(samples[0]), unit}, limit)
	}
	return []Result{
		compare("delay from call to file at 100,000 records/s, p99", 1.5, delays, "ms"),
		compare("CPU of the master at 100,000 records/s", 1.25, cpus, "s"),
	}, nil
}

// withQueryPause follows each request with the pause that the page's query.js makes before a repeat.
func withQueryPause(read pageReader) pageReader {
	return func(ctx context.Context, page string) error {
		began := time.Now()
		if err := read(ctx, page); err != nil {
			return err
		}
		select {
		case <-time.After(max(2*time.Second, 20*time.Since(began))):
		case <-ctx.Done():
		}
		return nil
	}
}

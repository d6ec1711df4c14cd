package main

import (
	"context"
	"fmt"
)

// manyFiles has the collector write into 300 files at once, and into 3.
func manyFiles(ctx context.Context, b *Bench) ([]Result, error) {
	into := func(n int) Contestant {
		names := make([]string, n)
		for i := range names {
			names[i] = fmt.Sprintf("logger%d", i)
		}
		return Contestant{Name: fmt.Sprintf("%d files", n), Run: func(ctx context.Context, r *Round) (string, error) {
			s := setup{Handlers: []string{"json://DIR/{logger}.jsonl", "json://DIR/app.jsonl"}, Loggers: names}
			return logbraid(s)(ctx, r)
		}}
	}
	many, few := into(300), into(3)
	samples := make([][]Sample, 2)
	for n := range b.Rounds + 1 {
		for i, c := range []Contestant{many, few} {
			f, err := b.runOnce(ctx, c)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", c.Name, err)
			}
			fmt.Fprintf(b.Progress, "round %d %s: %.0f records/s\n", n, c.Name, f.rate())
			if n > 0 {
				samples[i] = append(samples[i], f)
			}
		}
	}
	x, y := newRow(many, samples[0]), newRow(few, samples[1])
	return []Result{compareRates("records/s into 300 active files and one that has everything", &x, &y, "3 files", 0.5)}, nil
}

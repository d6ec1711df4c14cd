package main

import (
	"context"
	"fmt"
	"time"
)

// files has the collector write into 300 files at once, and into 3.
func files(ctx context.Context, b *Bench) ([]Bar, error) {
	into := func(n int) Contestant {
		names := make([]string, n)
		for i := range names {
			names[i] = fmt.Sprintf("logger%d", i)
		}
		return Contestant{Name: fmt.Sprintf("%d files", n), Run: func(ctx context.Context, r *Round) (string, error) {
			s := setting{Handlers: []string{"json://DIR/{logger}.jsonl", "json://DIR/app.jsonl"}, Loggers: names}
			return logbraid(s)(ctx, r)
		}}
	}
	many, few := into(300), into(3)
	figures := make([][]Figure, 2)
	for n := range b.Rounds + 1 {
		for i, c := range []Contestant{many, few} {
			f, err := b.once(ctx, c)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", c.Name, err)
			}
			fmt.Fprintf(b.Progress, "round %d %s: %.0f records/s\n", n, c.Name, f.rate())
			if n > 0 {
				figures[i] = append(figures[i], f)
			}
		}
	}
	x, y := newRow(many, figures[0]), newRow(few, figures[1])
	return []Bar{rates("records/s into 300 active files and one that has everything", &x, &y, "3 files", 0.5)}, nil
}

// paced lets one worker log a record every millisecond: each goes its way alone, so what counts is what a message costs.
func paced(ctx context.Context, b *Bench) ([]Bar, error) {
	load := Load{Workers: 1, Records: 3000, Pace: time.Millisecond}
	all := []Contestant{ours()[0], perRecord}
	figures := make([][]float64, len(all))
	var ratios []float64
	for n := range b.Rounds + 1 {
		var shares []float64
		for _, c := range all {
			one := *b
			one.Load = load
			f, err := one.once(ctx, c)
			if err != nil {
				return nil, fmt.Errorf("pace of %s: %w", c.Name, err)
			}
			share := 100 * f.Busy.Seconds() / f.Wall.Seconds()
			fmt.Fprintf(b.Progress, "round %d %s at 1,000 records/s: %.1f %% of a processor\n", n, c.Name, share)
			shares = append(shares, share)
		}
		if n > 0 {
			for i, s := range shares {
				figures[i] = append(figures[i], s)
			}
			ratios = append(ratios, shares[0]/shares[1])
		}
	}
	return []Bar{{What: "CPU of all processes at 1,000 records/s", Got: median(ratios), Limit: 1, AtMost: true,
		Pair: Pair{perRecord.Name, median(figures[0]), median(figures[1]), "% of a core"}}}, nil
}

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// tracebacks measures "errors" on Python tracebacks of one bug. If their message varies, the cache of whole stacks is of no use.
func tracebacks(ctx context.Context, b *Bench) ([]Result, error) {
	dir := filepath.Join(b.Dir, "tracebacks")
	defer os.RemoveAll(dir)
	var commands [][]string
	for _, step := range []int{1, 0} {
		log := filepath.Join(dir, fmt.Sprint(step))
		program, err := b.logLines(ctx, log, 30_000, func(w io.Writer, i int) {
			fmt.Fprintln(w, "Traceback (most recent call last):")
			for k := range 8 {
				fmt.Fprintf(w, "  File \"/srv/shop/orders/module%d.py\", line 1%[1]d, in step%[1]d\n    result = step%d(order)\n", k, k+1)
			}
			fmt.Fprintln(w, "ValueError: bad order", 100_000+i*step)
		})
		if err != nil {
			return nil, err
		}
		commands = append(commands, []string{program, "errors", "--dir", filepath.Join(log, "logs")})
	}
	if old := releaseDir(b); old != "" {
		commands = append(commands, append([]string{filepath.Join(old, "logbraid")}, commands[0][1:]...))
	}
	c, err := b.runInterleaved(ctx, dir, commands...)
	if err != nil {
		return nil, err
	}
	const what = "`errors` on 30,000 tracebacks whose message varies: CPU time"
	results := []Result{compareCosts(what, c[0].cpuPair("equal messages", &c[1]), noLimit)}
	if len(c) > 2 {
		results = append(results, compareCosts(what, c[0].cpuPair(theRelease, &c[2]), 1.05))
	}
	return results, nil
}

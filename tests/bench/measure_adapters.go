package main

import (
	"context"
	"os"
	"path/filepath"
)

// adapters measures a job whose master also passes each record to an slog handler or a logrus hook.
func adapters(ctx context.Context, b *Bench) (results []Result, err error) {
	dir := filepath.Join(b.Dir, "adapters")
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "adapter")
	if _, err := goOutput(ctx, ".", "build", "-o", program, "./adapter"); err != nil {
		return nil, err
	}
	old := releaseDir(b)
	for _, adapter := range []string{"ToSlog", "ToLogrus"} {
		commands := [][]string{{program, adapter, "logs"}, {program, "none", "plain"}}
		if old != "" {
			commands = append(commands, []string{filepath.Join(old, "adapter"), adapter, "old"})
		}
		c, err := b.runInterleaved(ctx, dir, commands...)
		if err != nil {
			return nil, err
		}
		what := "200,000 records with `" + adapter + "`: CPU time"
		results = append(results, compareCosts(what, c[0].cpuPair("no adapter", &c[1]), noLimit))
		if old != "" {
			results = append(results, compareCosts(what, c[0].cpuPair(theRelease, &c[2]), 1.05))
		}
	}
	return results, nil
}

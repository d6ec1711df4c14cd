package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// retentionCost compares jobs that write one record for each of 300 and of 30 loggers, with a file for each logger.
func retentionCost(ctx context.Context, b *Bench) ([]Result, error) {
	program, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	var jobs [][]string
	for _, loggers := range []int{300, 30} {
		dir, err := os.MkdirTemp(b.Dir, "retention")
		if err != nil {
			return nil, err
		}
		records, err := writeMonthOfFiles(dir, loggers)
		if err != nil {
			return nil, err
		}
		name := filepath.Base(dir)
		jobs = append(jobs, []string{
			program, "run", "-q", "--dir", name, "--handler", "json://" + name + "/all.jsonl",
			"--handler", "file://" + name + "/{logger}.log?every=24h&keep=30", "--", "printf", "%s", records,
		})
	}
	costs, err := b.runInterleaved(ctx, b.Dir, jobs...)
	if err != nil {
		return nil, err
	}
	pair := costs[0].cpuPair("30 loggers", &costs[1])
	return []Result{compareCosts("a job with 300 loggers and retention: CPU time", pair, 12)}, nil
}

// writeMonthOfFiles writes 30 rotated files for each logger, and returns a JSON line for each logger.
func writeMonthOfFiles(dir string, loggers int) (records string, err error) {
	for i := range loggers {
		records += fmt.Sprintf(`{"logger":"m%d","msg":"step done"}`+"\n", i)
		for day := range uint64(30) {
			name := layout.RotatedName(fmt.Sprintf("m%d.log", i), day+1)
			if err := os.WriteFile(filepath.Join(dir, name), []byte("an old line\n"), 0o600); err != nil {
				return "", err
			}
		}
	}
	return records, nil
}

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
)

// pythonConfigured measures the cases of configured.py: the CPU time of a whole job, including logbraid's background process.
func pythonConfigured(ctx context.Context, b *Bench) ([]Result, error) {
	const python = "/usr/bin/python3"
	if exec.CommandContext(ctx, python, "-c", "import pip").Run() != nil {
		fmt.Fprintln(b.Progress, "skipped:", python, "needs pip")
		return nil, nil
	}
	dir := filepath.Join(b.Dir, "python")
	defer os.RemoveAll(dir)
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	if _, err := installWheel(ctx, python, dir); err != nil {
		return nil, err
	}
	start := []string{python, here + "/script.py", "reap", "env", "PYTHONPATH=" + filepath.Join(dir, "site"), python, here + "/configured.py"}
	each := 5 * max(1, b.Load.Records/1000) // a request has five records
	var results []Result
	for _, c := range []struct{ name, what string }{
		{"small", "three fields"},
		{"large", "a nested value of 3 kB"},
		{"exception", "a traceback in every fifth record"},
		{"console", "the filters on a console handler"},
	} {
		with := func(system string) wrappedJob {
			return wrappedJob{slices.Concat(start, []string{system, c.name, strconv.Itoa(each)}), 4 * each}
		}
		rows, err := interleaveJobs(ctx, b, dir, with("logbraid"), with("file"))
		if err != nil {
			return nil, err
		}
		costs := Pair{"a shared file", rows[0].CPU, rows[1].CPU, "µs"}
		results = append(results, compareCosts(c.what, costs, noLimit))
	}
	return results, nil
}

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

// pythonListener measures one FileHandler in setup_logging(handlers=...) without dir, and behind a QueueListener.
// Both write only that file, so the module runs from its source and needs no logbraid program.
func pythonListener(ctx context.Context, b *Bench) ([]Result, error) {
	const python = "/usr/bin/python3"
	if _, err := exec.LookPath(python); err != nil {
		fmt.Fprintln(b.Progress, "skipped: needs", python)
		return nil, nil
	}
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(b.Dir, "python")
	defer os.RemoveAll(dir)
	site := filepath.Join(dir, "site")
	if err := os.CopyFS(filepath.Join(site, "logbraid"), os.DirFS("../../python/logbraid")); err != nil {
		return nil, fmt.Errorf("copy the module: %w", err)
	}
	if text, err := exec.CommandContext(ctx, python, "-m", "compileall", "-q", site).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compile the module, as pip does: %w: %s", err, text)
	}
	start := []string{"env", "PYTHONPATH=" + site, python, filepath.Join(here, "script.py")}
	each := max(1, b.Load.Records/20)
	with := func(system string) wrappedJob {
		return wrappedJob{slices.Concat(start, []string{system, strconv.Itoa(each)}), 4 * each}
	}
	rows, err := interleaveJobs(ctx, b, dir, with("listener"), with("queue"))
	if err != nil {
		return nil, err
	}
	const peer = "QueueHandler and QueueListener"
	return []Result{
		compareRates("records/s of four processes, with `handlers=` and without `dir`", &rows[0], &rows[1], peer, 1).terminalOnly(),
		compareCosts("four processes: CPU time of the job for each record", Pair{peer, rows[0].CPU, rows[1].CPU, "µs"}, 1),
	}, nil
}

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"
)

// pythonScript measures a script that calls setup_logging(dir=...), installed from the wheel, from its start to its end.
func pythonScript(ctx context.Context, b *Bench) ([]Result, error) {
	const python = "/usr/bin/python3" // which has the system's packages
	if exec.CommandContext(ctx, python, "-c", "import pip, loguru, concurrent_log_handler").Run() != nil {
		fmt.Fprintln(b.Progress, "skipped:", python, "needs pip, loguru, concurrent-log-handler and portalocker")
		return nil, nil
	}
	dir := filepath.Join(b.Dir, "python")
	defer os.RemoveAll(dir)
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	wheel, err := installWheel(ctx, python, dir)
	if err != nil {
		return nil, err
	}
	start := []string{python, here + "/script.py", "reap", "env", "PYTHONPATH=" + filepath.Join(dir, "site"), python}
	script := func(name string, each int, args ...string) wrappedJob {
		return wrappedJob{slices.Concat(start, []string{here + "/" + name}, args, []string{strconv.Itoa(each)}), 4 * each}
	}
	each := max(1, b.Load.Records/20)
	rows, err := interleaveJobs(ctx, b, dir, script("script.py", each, "logbraid"), script("design.py", each, "logs/app.jsonl", "4"),
		script("script.py", each, "loguru"), script("script.py", each, "concurrent_log_handler"))
	if err != nil {
		return nil, err
	}
	var results []Result
	for i, peer := range []string{"QueueHandler and QueueListener", "loguru with enqueue=True", "concurrent-log-handler"} {
		results = append(results, compareRates("records/s of four processes", &rows[0], &rows[1+i], peer, 2))
	}
	calls, err := compareFileHandler(ctx, b, start)
	if err != nil {
		return nil, err
	}
	results = append(results, calls...)

	var cpu [2][]time.Duration
	for range b.Rounds {
		for i, system := range []string{"logbraid", "logging"} {
			f, err := script("script.py", 1, system).run(ctx, dir)
			if err != nil {
				return nil, err
			}
			cpu[i] = append(cpu[i], f.CPU)
		}
	}
	slices.Sort(cpu[0])
	slices.Sort(cpu[1])
	with, without := cpu[0][b.Rounds/2].Seconds(), cpu[1][b.Rounds/2].Seconds()
	return append(results,
		Result{What: "extra CPU time of start and exit, s", Got: with - without, Limit: 0.25, AtMost: true,
			Detail: fmt.Sprintf("a short script takes %.2f, against %.2f with a FileHandler", with, without)},
		Result{What: "size of the wheel, MB", Got: float64(wheel) / 1e6, Limit: 15, AtMost: true, Detail: "with the logbraid program"}), nil
}

// pythonHandlers measures one FileHandler in setup_logging(dir=..., handlers=...) and behind a QueueListener.
func pythonHandlers(ctx context.Context, b *Bench) ([]Result, error) {
	const python = "/usr/bin/python3"
	if exec.CommandContext(ctx, python, "-c", "import pip").Run() != nil {
		fmt.Fprintln(b.Progress, "skipped:", python, "needs pip")
		return nil, nil
	}
	dir := filepath.Join(b.Dir, "python")
	defer os.RemoveAll(dir)
	script, err := filepath.Abs("script.py")
	if err != nil {
		return nil, err
	}
	if _, err := installWheel(ctx, python, dir); err != nil {
		return nil, err
	}
	start := []string{python, script, "reap", "env", "PYTHONPATH=" + filepath.Join(dir, "site"), python, script}
	each := max(1, b.Load.Records/20)
	with := func(system string) wrappedJob {
		return wrappedJob{slices.Concat(start, []string{system, strconv.Itoa(each)}), 4 * each}
	}
	rows, err := interleaveJobs(ctx, b, dir, with("handlers"), with("queue"))
	if err != nil {
		return nil, err
	}
	const what = "records/s of four processes, with `handlers=`"
	return []Result{compareRates(what, &rows[0], &rows[1], "QueueHandler and QueueListener", 1/1.25)}, nil
}

// installWheel builds the wheel, installs it into dir/site, and returns its size.
func installWheel(ctx context.Context, python, dir string) (int64, error) {
	const steps = `"$0" -m pip wheel --no-index -w "$1" ../../python && "$0" -m pip install --no-index --target "$1/site" "$1"/*.whl`
	if text, err := exec.CommandContext(ctx, "sh", "-c", steps, python, dir).CombinedOutput(); err != nil {
		return 0, fmt.Errorf("install the wheel: %w: %s", err, text)
	}
	wheels, _ := filepath.Glob(dir + "/*.whl")
	info, err := os.Stat(wheels[0])
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

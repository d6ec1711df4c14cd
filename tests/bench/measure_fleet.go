package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// fleetLoad measures what 200 workers at 500 records/s each cost server and collector, against the release.
func fleetLoad(ctx context.Context, b *Bench) ([]Result, error) {
	old := os.Getenv(oldCommands)
	if _, err := os.Stat(filepath.Join(old, "bench")); old == "" || err != nil {
		fmt.Fprintln(b.Progress, "skipped: needs -release COMMIT")
		return nil, nil
	}
	now, err := buildFleet(ctx, ".", "", filepath.Join(b.Dir, "fleet"))
	if err != nil {
		return nil, err
	}
	was, err := buildFleet(ctx, filepath.Join(old, "src", "tests", "bench"), filepath.Join(old, "bench"), filepath.Join(b.Dir, "fleet-release"))
	if err != nil {
		return nil, err
	}
	load := Load{Workers: 200, Records: 5000, Pace: 2 * time.Millisecond}
	var cpu, p99 [2][]float64
	for n := range b.Rounds {
		for i, c := range []Contestant{now, was} {
			seen, f, err := b.measureLatencies(ctx, c, load)
			if err != nil {
				return nil, err
			}
			cpu[i] = append(cpu[i], Sample{Records: f.Records, CPU: f.CPU - f.WorkerCPU}.perMillion())
			p99[i] = append(p99[i], 1e3*quantile(seen, 0.99).Seconds())
			fmt.Fprintf(b.Progress, "round %d %-14s %.2f CPU s per million, p99 %.0f ms\n", n, c.Name, cpu[i][n], p99[i][n])
		}
	}
	const what = "200 workers at 500 records/s each: "
	return []Result{
		{What: what + "CPU of server and collector, against the release", Got: median(cpu[0]) / median(cpu[1]), Limit: 0.5, AtMost: true,
			Detail: fmt.Sprintf("%.2f and %.2f CPU s per million; p99 of the release %.0f ms", median(cpu[0]), median(cpu[1]), median(p99[1]))},
		{What: what + "CPU s per million of server and collector", Got: median(cpu[0]),
			Detail: fmt.Sprintf("%.2f to %.2f", slices.Min(cpu[0]), slices.Max(cpu[0]))},
		{What: what + "delay from call to file, p99, ms", Got: median(p99[0]), Limit: 250, AtMost: true,
			Detail: fmt.Sprintf("%.0f to %.0f", slices.Min(p99[0]), slices.Max(p99[0]))},
	}, nil
}

// buildFleet builds ./fleet within a bench module, as program. master is the bench that plays the master; "" is this one.
func buildFleet(ctx context.Context, module, master, program string) (Contestant, error) {
	source, err := filepath.Abs(filepath.Join("fleet", "main.go"))
	if err != nil {
		return Contestant{}, err
	}
	if out, err := exec.CommandContext(ctx, "go", "-C", module, "build", "-o", program, source).CombinedOutput(); err != nil {
		return Contestant{}, fmt.Errorf("build ./fleet in %s: %w: %s", module, err, out)
	}
	return Contestant{Name: filepath.Base(program), Run: func(_ context.Context, r *Round) (string, error) {
		r.bench, r.file = master, filepath.Join(r.Dir, "logs", "app.jsonl")
		text, err := json.Marshal(setup{Dir: filepath.Dir(r.file), Handlers: []string{"json://" + r.file}, Workers: r.Load.Workers})
		if err != nil {
			return "", err
		}
		m, err := r.StartRole("logbraid-master", "BENCH_SETTING="+string(text))
		if err != nil {
			return "", err
		}
		cmd := exec.Command(program)
		cmd.Env = append(os.Environ(), r.Load.Job(0).Env()...)
		for range r.Load.Workers {
			env, err := m.stdout.ReadString('\n')
			if err != nil {
				return "", fmt.Errorf("master: %w: %s", err, m.stderr.String())
			}
			cmd.Args = append(cmd.Args, env)
		}
		workers, err := r.Start(cmd)
		if err == nil {
			err = r.TimeWorkers([]*process{workers})
		}
		if err != nil {
			return "", err
		}
		return r.file, r.Stop(m)
	}}, nil
}

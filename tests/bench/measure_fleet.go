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

// fleetLoad measures what 200 workers at 500 records/s each cost server and collector.
func fleetLoad(ctx context.Context, b *Bench) ([]Result, error) {
	fleet, err := buildFleet(ctx, filepath.Join(b.Dir, "fleet"))
	if err != nil {
		return nil, err
	}
	load := Load{Workers: 200, Records: 5000, Pace: 2 * time.Millisecond}
	var cpu, p99 []float64
	for n := range b.Rounds {
		seen, f, err := b.measureLatencies(ctx, fleet, load)
		if err != nil {
			return nil, err
		}
		cpu = append(cpu, Sample{Records: f.Records, CPU: f.CPU - f.WorkerCPU}.perMillion())
		p99 = append(p99, 1e3*quantile(seen, 0.99).Seconds())
		fmt.Fprintf(b.Progress, "round %d %.2f CPU s per million, p99 %.0f ms\n", n, cpu[n], p99[n])
	}
	const what = "200 workers at 500 records/s each: "
	return []Result{
		{What: what + "CPU s per million of server and collector", Got: median(cpu),
			Detail: fmt.Sprintf("%.2f to %.2f", slices.Min(cpu), slices.Max(cpu))},
		{What: what + "delay from call to file, p99, ms", Got: median(p99), Limit: 250, AtMost: true,
			Detail: fmt.Sprintf("%.0f to %.0f", slices.Min(p99), slices.Max(p99))},
	}, nil
}

// buildFleet builds ./fleet as program.
func buildFleet(ctx context.Context, program string) (Contestant, error) {
	if out, err := exec.CommandContext(ctx, "go", "build", "-o", program, "./fleet").CombinedOutput(); err != nil {
		return Contestant{}, fmt.Errorf("build ./fleet: %w: %s", err, out)
	}
	return Contestant{Name: filepath.Base(program), Run: func(_ context.Context, r *Round) (string, error) {
		r.file = filepath.Join(r.Dir, "logs", "app.jsonl")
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

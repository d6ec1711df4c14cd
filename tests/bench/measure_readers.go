package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"time"
)

// readers compares a log without readers with one beside which the status page is open and "logbraid logs -f" runs: at
// 100,000 records/s, then at full speed, where the readers are niced. The warnings go into the groups
// of the page and of the alerts.
func readers(ctx context.Context, b *Bench) ([]Result, error) {
	collector, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	handlers := []string{"json://DIR/app.jsonl"}
	alone := Contestant{Name: "alone", Run: logbraid(setup{Handlers: handlers})}
	read := func(nice string) Contestant {
		return Contestant{Name: "readers", Run: logbraid(setup{Handlers: handlers, Alert: "cat", HTTP: "127.0.0.1:0", StartReaders: func(dir, page string) (stop func(), err error) {
			cmd := exec.Command("nice", "-n", nice, self)
			cmd.Env = append(os.Environ(), "BENCH_ROLE=readers", "BENCH_PAGE="+page, "BENCH_COLLECTOR="+collector, "BENCH_DIR="+dir)
			cmd.Stderr = os.Stderr
			out, err := cmd.StdoutPipe()
			if err != nil {
				return nil, err
			}
			if err := cmd.Start(); err != nil {
				return nil, err
			}
			stop = func() {
				_ = cmd.Process.Kill()
				_ = cmd.Wait() // was killed
			}
			if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
				stop()
				return nil, fmt.Errorf("start the readers: %w", err)
			}
			return stop, nil
		}})}
	}

	load := Load{Workers: 4, Records: 100_000, Pace: 40 * time.Microsecond}
	var delays, cpus, rates [2][]float64 // without readers, with them
	for n := range b.Rounds + 1 {
		for i, c := range []Contestant{alone, read("0")} {
			seen, f, err := b.measureLatencies(ctx, c, load)
			if err != nil {
				return nil, err
			}
			delay, cpu := quantile(seen, 0.99), f.CPU-f.WorkerCPU
			fmt.Fprintf(b.Progress, "round %d, %d readers, 100,000 records/s: p99 %v, master %v of CPU\n", n, 2*i, delay, cpu)
			if n > 0 {
				delays[i], cpus[i] = append(delays[i], 1e3*delay.Seconds()), append(cpus[i], cpu.Seconds())
			}
		}
		for i, c := range []Contestant{alone, read("19")} {
			f, err := b.runOnce(ctx, c)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(b.Progress, "round %d, %d readers, saturated: %.0f records/s\n", n, 2*i, f.rate())
			if n > 0 {
				rates[i] = append(rates[i], f.rate()/1e6)
			}
		}
	}
	result := func(what string, limit float64, samples [2][]float64, unit string) Result {
		var ratios []float64
		for n := range samples[0] {
			ratios = append(ratios, samples[1][n]/samples[0][n])
		}
		return Result{What: what + ", with the page, `logs -f` and alerts", Got: median(ratios), Limit: limit, AtMost: limit > 1,
			Pair: Pair{"no readers", median(samples[1]), median(samples[0]), unit}}
	}
	return []Result{
		result("delay from call to file at 100,000 records/s, p99", 1.5, delays, "ms"),
		result("CPU of the master in 4 s at 100,000 records/s", 1.25, cpus, "s"),
		result("records/s when saturated, readers niced", 0.9, rates, "M/s"),
	}, nil
}

// runReaders takes what the status page sends to an open tab, and what "logbraid logs -f" shows. It reports when all of them have begun:
// niced, they would not while the workers log. "logs" ends when its output is closed.
func runReaders() error {
	page := os.Getenv("BENCH_PAGE")
	view, err := http.Get(routeURL(page, "view"))
	if err != nil {
		return err
	}
	live, err := http.Get(routeURL(page, "live"))
	if err != nil {
		return err
	}
	logs := exec.Command(os.Getenv("BENCH_COLLECTOR"), "logs", "-f", "--dir", os.Getenv("BENCH_DIR"))
	shown, err := logs.StdoutPipe()
	if err != nil {
		return err
	}
	if err := logs.Start(); err != nil {
		return err
	}
	all := []io.Reader{view.Body, live.Body, shown}
	for _, r := range all {
		if _, err := io.ReadFull(r, make([]byte, 1)); err != nil {
			return err
		}
	}
	fmt.Println("open")
	var reading sync.WaitGroup
	for _, r := range all {
		reading.Go(func() { _, _ = io.Copy(io.Discard, r) }) // until the master ends, or this process
	}
	reading.Wait()
	return nil
}

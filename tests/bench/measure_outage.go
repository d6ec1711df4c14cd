package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// outage measures how fast an otlp handler sends two million records to a system that was away, which here takes them and does
// nothing, and how much longer the records meanwhile take that workers log, 100,000 a second.
func outage(ctx context.Context, b *Bench) ([]Result, error) {
	const old = "app.jsonl.000001"
	before := *b
	before.Load = Load{Workers: 4, Records: 500_000}
	_, err := before.runOnce(ctx, Contestant{Name: "before", Run: func(ctx context.Context, r *Round) (string, error) {
		file, err := logbraidContestants()[0].Run(ctx, r)
		if err == nil {
			err = os.Link(file, filepath.Join(b.Dir, old))
		}
		return file, err
	}})
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var first, last time.Time
	system := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		size, _ := io.Copy(io.Discard, q.Body)
		mu.Lock()
		defer mu.Unlock()
		if first.IsZero() {
			first = time.Now()
		}
		if size > 100<<10 { // a full request
			last = time.Now()
		}
	}))
	defer system.Close()
	back := Contestant{Name: "back", Run: func(ctx context.Context, r *Round) (string, error) {
		logs := filepath.Join(r.Dir, "logs")
		if err := os.Mkdir(logs, 0o750); err != nil {
			return "", err
		}
		if err := os.Link(filepath.Join(b.Dir, old), filepath.Join(logs, old)); err != nil {
			return "", err
		}
		return logbraid(setup{Handlers: []string{"json://DIR/app.jsonl", strings.Replace(system.URL, "http", "otlp", 1)}})(ctx, r)
	}}

	load := Load{Workers: 4, Records: 100_000, Pace: 40 * time.Microsecond}
	var delays [2][]float64
	var ratios, rates []float64
	for n := range b.Rounds + 1 {
		var delay [2]float64
		for i, c := range []Contestant{logbraidContestants()[0], back} {
			first = time.Time{}
			seen, f, err := b.measureLatencies(ctx, c, load)
			if err != nil {
				return nil, err
			}
			delay[i] = 1e3 * quantile(seen, 0.99).Seconds()
			fmt.Fprintf(b.Progress, "round %d %-6s p99 %.1f ms, master %d MB\n", n, c.Name, delay[i], f.Memory>>20)
		}
		if n > 0 {
			delays[0], delays[1] = append(delays[0], delay[0]), append(delays[1], delay[1])
			ratios, rates = append(ratios, delay[1]/delay[0]), append(rates, float64(before.Load.Total())/last.Sub(first).Seconds())
		}
	}
	return []Result{
		{What: "delay from call to file at 100,000 records/s, p99, while an otlp handler catches up", Got: median(ratios), Limit: 1.25, AtMost: true,
			Pair: Pair{"no handler", median(delays[1]), median(delays[0]), "ms"}},
		{What: "records/s that it sends meanwhile, in thousands", Got: median(rates) / 1e3, Limit: 200, Detail: "2 million after an outage, to a system that only takes them"},
	}, nil
}

// serverAway times jobs of four and forty workers whose server never answers, and then refuses connections.
func serverAway(ctx context.Context, b *Bench) (results []Result, _ error) {
	master := filepath.Join(b.Dir, "sequence")
	if out, err := exec.CommandContext(ctx, "go", "build", "-o", master, "./sequence").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the master: %w: %s", err, out)
	}
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer server.Close()
	for _, state := range []string{"silent", "down"} {
		took := map[string][]float64{}
		for round := range b.Rounds {
			for _, workers := range []string{"4", "40"} {
				cmd, began := exec.CommandContext(ctx, master, workers), time.Now()
				cmd.Env = append(os.Environ(), "LOGBRAID_NATS_URL="+server.Addr().String(),
					"LOGBRAID_BUFFER_DIR="+filepath.Join(b.Dir, fmt.Sprint(workers, state, round)))
				if out, err := cmd.CombinedOutput(); err != nil {
					return nil, fmt.Errorf("run %s workers: %w: %s", workers, err, out)
				}
				took[workers] = append(took[workers], time.Since(began).Seconds())
			}
		}
		few, many := median(took["4"]), median(took["40"])
		results = append(results, Result{What: "seconds that 40 workers take more than 4, server " + state, Got: many - few, Limit: 2, AtMost: true,
			Detail: fmt.Sprintf("%.1f s and %.1f s", many, few)})
		server.Close()
	}
	return results, nil
}

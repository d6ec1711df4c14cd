package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A figure of another test program of this project, run where its module is.
func output(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		return "", fmt.Errorf("go %v in %s: %w", args, dir, err)
	}
	return string(out), nil // a bar that is not held ends that program with 1; its figures count all the same
}

var callLine = regexp.MustCompile(`(?m)^ +bars_linux_test.go:\d+: (native, 3 fields / zerolog|slog handler / JSONHandler|logrus hook / JSONFormatter) +(\d+) ns / +(\d+) ns = ([\d.]+)`)

// callCosts takes the figures of tests/frontends, which has the rivals' libraries.
func callCosts(ctx context.Context, b *Bench) ([]Bar, error) {
	limits := map[string]float64{"native": 0.85, "slog": 0.65, "logrus": 0.45}
	got := make(map[string][]float64)
	last := make(map[string][]string)
	for range b.Rounds {
		text, err := output(ctx, "../frontends", "test", "-count=1", "-run", "Bars", "-bars", "-v", ".")
		if err != nil {
			return nil, err
		}
		found := callLine.FindAllStringSubmatch(text, -1)
		if len(found) != len(limits) {
			return nil, fmt.Errorf("tests/frontends printed %d of %d figures:\n%s", len(found), len(limits), text)
		}
		for _, m := range found {
			r, err := strconv.ParseFloat(m[4], 64)
			if err != nil {
				return nil, err
			}
			got[m[1]], last[m[1]] = append(got[m[1]], r), m
		}
	}
	var bars []Bar
	for _, name := range []string{"native, 3 fields / zerolog", "slog handler / JSONHandler", "logrus hook / JSONFormatter"} {
		ours, peer, _ := strings.Cut(name, " / ")
		p := Pair{Peer: peer, Unit: "ns"}
		if _, err := fmt.Sscan(last[name][2]+" "+last[name][3], &p.Ours, &p.Theirs); err != nil {
			return nil, err
		}
		bars = append(bars, Bar{What: "CPU time of a call: " + ours, Got: median(got[name]), Limit: limits[regexp.MustCompile(`^\w+`).FindString(name)], AtMost: true, Pair: p})
	}
	return bars, nil
}

// goroutines takes the time of each call. The buffer has room for all records, so none waits for the collector.
func goroutines(ctx context.Context, b *Bench) ([]Bar, error) {
	one := *b
	one.Load = Load{Workers: 1, Records: 200_000}
	var p99 []float64
	says := func(line string) error {
		us, err := strconv.ParseFloat(strings.TrimSpace(line), 64)
		p99 = append(p99, us/1e3)
		return err
	}
	c := Contestant{Name: "goroutines", Run: func(ctx context.Context, r *Round) (string, error) {
		file, err := logbraid(setting{Handlers: []string{"json://DIR/app.jsonl"}, Role: "logbraid-goroutines", Says: says, Env: []string{"LOGBRAID_BUFFER=128MiB"}})(ctx, r)
		r.Load = Load{Workers: 8, Records: r.Load.Records / 8} // each goroutine's records have its number
		return file, err
	}}
	for range b.Rounds {
		if _, err := one.once(ctx, c); err != nil {
			return nil, err
		}
	}
	return []Bar{{What: "eight goroutines that log all the time: p99 of a call, ms", Got: median(p99), Limit: 0.1, AtMost: true,
		Detail: fmt.Sprintf("%.3f to %.3f", slices.Min(p99), slices.Max(p99))}}, nil
}

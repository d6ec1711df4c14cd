package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

// A figure of another test program of this project, run where its module is.
func goOutput(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		return "", fmt.Errorf("go %v in %s: %w", args, dir, err)
	}
	return string(out), nil // a missed target ends that program with 1; its figures count all the same
}

var callLine = regexp.MustCompile(`(?m)^ +bars_linux_test.go:\d+: (native, 3 fields / zerolog|slog handler / JSONHandler|logrus hook / JSONFormatter) +(\d+) ns / +(\d+) ns = ([\d.]+)`)

// callCosts takes the figures of tests/frontends, which has the peers' libraries.
func callCosts(ctx context.Context, b *Bench) ([]Result, error) {
	limits := map[string]float64{"native": 0.85, "slog": 0.65, "logrus": 0.45}
	got := make(map[string][]float64)
	last := make(map[string][]string)
	for range b.Rounds {
		text, err := goOutput(ctx, "../frontends", "test", "-count=1", "-run", "Bars", "-bars", "-v", ".")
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
	var results []Result
	for _, name := range []string{"native, 3 fields / zerolog", "slog handler / JSONHandler", "logrus hook / JSONFormatter"} {
		ours, peer, _ := strings.Cut(name, " / ")
		p := Pair{Peer: peer, Unit: "ns"}
		if _, err := fmt.Sscan(last[name][2]+" "+last[name][3], &p.Ours, &p.Theirs); err != nil {
			return nil, err
		}
		results = append(results, Result{What: "CPU time of a call: " + ours, Got: median(got[name]), Limit: limits[regexp.MustCompile(`^\w+`).FindString(name)], AtMost: true, Pair: p})
	}
	return results, nil
}

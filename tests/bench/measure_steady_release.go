package main

import (
	"context"
	"fmt"
)

// steadyAgainstRelease runs the Go loads of "steady" and "slowdown" in turns with the release, with the default batch wait.
func steadyAgainstRelease(ctx context.Context, b *Bench) (results []Result, err error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	now := Contestant{Name: reference, Run: logbraid(setup{Env: []string{withLogrus, defaultBatchWait}})}
	was := asReleased(now, dir)
	for _, rate := range []int{10, 100, 1000} {
		result, err := compareSteadyCPU(ctx, b, rate, [2]Contestant{now, was})
		if err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	busy := b.withBusyWorkers()
	runs := []steadyRun{busy.steadyGo(slowdownRate, now.Run), busy.steadyGo(slowdownRate, was.Run)}
	percent, err := busy.slowdowns(ctx, []string{now.Name, was.Name}, runs)
	if err != nil {
		return nil, err
	}
	pair := Pair{theRelease, median(percent[0]), median(percent[1]), "%"}
	return append(results, compareCosts(steadyGoName(b, slowdownRate)+": slowdown", pair, noLimit)), nil
}

// compareSteadyCPU compares this tree, the first of versions, with the release.
func compareSteadyCPU(ctx context.Context, b *Bench, rate int, versions [2]Contestant) (Result, error) {
	load := steadyGoName(b, rate)
	var cpu [2][]float64
	for round := range b.Rounds {
		for i, version := range versions {
			name := load + ", " + version.Name
			c, err := b.steadyGo(rate, version.Run)(ctx)
			if err != nil {
				return Result{}, fmt.Errorf("%s: %w", name, err)
			}
			fmt.Fprintf(b.Progress, "round %d %-50s %7.2f CPU ms/s\n", round+1, name, c.cpuMillis)
			cpu[i] = append(cpu[i], c.cpuMillis)
		}
	}
	return compareCosts(load+": CPU time", Pair{theRelease, median(cpu[0]), median(cpu[1]), "ms/s"}, noise), nil
}

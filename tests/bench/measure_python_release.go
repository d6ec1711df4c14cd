package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// bothPythons returns two command lines that start Python: with today's module and program, and with those of the release.
// Each waits for the module's background process, whose CPU time thus counts. Without a release there are none.
func bothPythons(ctx context.Context, b *Bench) (pythons [][]string, err error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	const python = "/usr/bin/python3"
	for i, source := range []string{filepath.Join(here, "..", ".."), filepath.Join(os.Getenv(oldCommands), "src")} {
		pythons = append(pythons, []string{python, filepath.Join(here, "script.py"), "reap", "/usr/bin/env", "PYTHONDONTWRITEBYTECODE=",
			"PYTHONPATH=" + filepath.Join(source, "python"), "PATH=" + filepath.Dir(programs[i]), python})
	}
	return pythons, nil
}

// pythonAgainstRelease runs a script with dir= in turns with the release: under load, and with one record for each child.
// It also times a logging call.
func pythonAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "python")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("script.py")
	if err != nil {
		return nil, err
	}
	// inTurns returns the costs of both, without a first turn in which Python writes its bytecode.
	inTurns := func(turns, each int) (costs [2]cost, err error) {
		for turn := range 1 + turns {
			for i, python := range pythons {
				f, err := wrappedJob{slices.Concat(python, []string{script, "logbraid", strconv.Itoa(each)}), 4 * each}.run(ctx, dir)
				if err != nil {
					return costs, err
				}
				if turn > 0 {
					costs[i].cpu, costs[i].wall = append(costs[i].cpu, f.CPU.Seconds()), append(costs[i].wall, f.Wall.Seconds())
				}
			}
		}
		return costs, nil
	}
	short, err := inTurns(5*b.Rounds, 1)
	if err != nil {
		return nil, err
	}
	each := max(1, b.Load.Records/20)
	long, err := inTurns(b.Rounds, each)
	if err != nil {
		return nil, err
	}
	call, err := timePythonCalls(ctx, b, []callCase{{pythons[0], "logbraid"}, {pythons[1], "logbraid"}})
	if err != nil {
		return nil, err
	}
	rate := Pair{theRelease, float64(4*each) / median(long[0].wall) / 1e3, float64(4*each) / median(long[1].wall) / 1e3, "k/s"}
	return []Result{
		{What: "four Python processes with dir=: records/s", Got: rate.Ours / rate.Theirs, Limit: 0.9, Pair: rate},
		compareCosts("four Python processes with dir=: CPU time", long[0].cpuPair(theRelease, &long[1]), 1.1),
		compareCosts("a logging call: CPU time of the calling thread", Pair{theRelease, call[0], call[1], "µs"}, 1.03),
		compareCosts("start and end of that script: CPU time", short[0].cpuPair(theRelease, &short[1]), 1.1),
		compareCosts("start and end of that script: elapsed time", short[0].wallPair(theRelease, &short[1]), 1.1),
	}, nil
}

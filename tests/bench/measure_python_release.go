package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// pythonWith returns a command line that starts Python with a program, and the module of a source tree. It waits for the
// module's background process, whose CPU time thus counts.
func pythonWith(source, program string) ([]string, error) {
	const python = "/usr/bin/python3"
	script, err1 := filepath.Abs("script.py")
	module, err2 := filepath.Abs(filepath.Join(source, "python"))
	return []string{python, script, "reap", "/usr/bin/env", "PYTHONDONTWRITEBYTECODE=",
		"PYTHONPATH=" + module, "PATH=" + filepath.Dir(program), python}, errors.Join(err1, err2)
}

// bothPythons returns the command lines for today's module and program, and for those of the release. Without a release there are none.
func bothPythons(ctx context.Context, b *Bench) ([][]string, error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	now, err := pythonWith("../..", programs[0])
	if err != nil {
		return nil, err
	}
	was, err := pythonWith(filepath.Join(os.Getenv(oldCommands), "src"), programs[1])
	if err != nil {
		return nil, err
	}
	return [][]string{now, was}, nil
}

// pythonCostLimit is how many times the release's cost a row may have.
const pythonCostLimit = 1.05

// pythonAgainstRelease runs the scripts of the other Python measures in turns with the release.
func pythonAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	pools, err := comparePythonPools(ctx, b, pythons)
	if err != nil {
		return nil, err
	}
	calls, err := comparePythonCalls(ctx, b, pythons, []callRow{
		{"logbraid", "a logging call: CPU time of the calling thread", timePythonCalls, 1.03},
		{"handlers", "a call in the main process with handlers=[FileHandler]: CPU time", timePythonCalls, pythonCostLimit},
		{"context", "entering and leaving logbraid.context: CPU time", timePythonCalls, pythonCostLimit},
		{"logbraid", pythonSteadyRow, timeSteadyCalls, pythonCostLimit},
	})
	return append(pools, calls...), err
}

// comparePythonPools runs script.py with both Pythons: with one record for each child, and under load.
func comparePythonPools(ctx context.Context, b *Bench, pythons [][]string) ([]Result, error) {
	dir, err := os.MkdirTemp(b.Dir, "python")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("script.py")
	if err != nil {
		return nil, err
	}
	// inTurns returns the costs of both, without a first turn in which Python writes its bytecode.
	inTurns := func(system string, turns, each int) (costs [2]cost, err error) {
		for turn := range 1 + turns {
			for i, python := range pythons {
				f, err := wrappedJob{slices.Concat(python, []string{script, system, strconv.Itoa(each)}), 4 * each}.run(ctx, dir)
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
	short, err := inTurns("logbraid", 5*b.Rounds, 1)
	if err != nil {
		return nil, err
	}
	results := []Result{
		compareCosts("start and end of a script with dir=: CPU time", short[0].cpuPair(theRelease, &short[1]), pythonCostLimit),
		compareCosts("start and end of a script with dir=: elapsed time", short[0].wallPair(theRelease, &short[1]), pythonCostLimit),
	}
	each := max(1, b.Load.Records/20)
	for _, row := range []struct{ system, what string }{
		{"logbraid", "four Python processes with dir="},
		{"handlers", "four Python processes with handlers=[FileHandler]"},
	} {
		long, err := inTurns(row.system, b.Rounds, each)
		if err != nil {
			return nil, err
		}
		thousands := float64(4*each) / 1e3
		rate := Pair{theRelease, thousands / median(long[0].wall), thousands / median(long[1].wall), "k/s"}
		results = append(results,
			Result{What: row.what + ": records/s", Got: rate.Ours / rate.Theirs, Limit: 1 / pythonCostLimit, Pair: rate},
			compareCosts(row.what+": CPU time", long[0].cpuPair(theRelease, &long[1]), pythonCostLimit))
	}
	return results, nil
}

// A callRow is a case of calls.py, and how many times the release's cost it may have.
type callRow struct {
	name, what string
	measure    func(context.Context, *Bench, []callCase) ([]float64, error)
	limit      float64
}

// pythonFormatters compares calls that also reach a handler of the program with those of the release.
func pythonFormatters(ctx context.Context, b *Bench) ([]Result, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	return comparePythonCalls(ctx, b, pythons, []callRow{
		{"root", "a call with a stock formatter on the root logger: CPU time", timePythonCalls, 1.03},
		{"named", "a call with a stock formatter on a named logger: CPU time", timePythonCalls, 1.03},
		{"custom", "a call with three fields and a custom formatter: CPU time", timePythonCalls, noLimit},
	})
}

// comparePythonCalls runs cases of calls.py with both Pythons.
func comparePythonCalls(ctx context.Context, b *Bench, pythons [][]string, rows []callRow) (results []Result, err error) {
	for _, row := range rows {
		cpu, err := row.measure(ctx, b, []callCase{{pythons[0], row.name}, {pythons[1], row.name}})
		if err != nil {
			return nil, err
		}
		results = append(results, compareCosts(row.what, Pair{theRelease, cpu[0], cpu[1], "µs"}, row.limit))
	}
	return results, nil
}

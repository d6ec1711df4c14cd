package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
)

// A pythonCall is a case of calls.py, with the command line that starts Python.
type pythonCall struct {
	python []string
	name   string
}

// timePythonCalls runs the cases in turns, and returns the median CPU time of a call in each, in µs.
func timePythonCalls(ctx context.Context, b *Bench, cases ...pythonCall) (medians []float64, err error) {
	dir, err := os.MkdirTemp(b.Dir, "calls")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("calls.py")
	if err != nil {
		return nil, err
	}
	calls, result := max(1, b.Load.Records/20), filepath.Join(dir, "seconds")
	micros := make([][]float64, len(cases))
	for range 3 * b.Rounds {
		for i, c := range cases {
			job := wrappedJob{slices.Concat(c.python, []string{script, c.name, strconv.Itoa(calls), result}), calls}
			if slices.Contains([]string{"context", "loguru", "captured"}, c.name) {
				job.records = 0
			}
			if _, err := job.run(ctx, dir); err != nil {
				return nil, err
			}
			text, err := os.ReadFile(result)
			if err != nil {
				return nil, err
			}
			seconds, err := strconv.ParseFloat(string(text), 64)
			if err != nil {
				return nil, err
			}
			micros[i] = append(micros[i], 1e6*seconds)
		}
	}
	for _, m := range micros {
		medians = append(medians, median(m))
	}
	return medians, nil
}

// pythonBesideFileHandler compares a logging call with one to a plain FileHandler, and measures logbraid.context.
func pythonBesideFileHandler(ctx context.Context, b *Bench, python []string) ([]Bar, error) {
	cpu, err := timePythonCalls(ctx, b, pythonCall{python, "logbraid"}, pythonCall{python, "file"}, pythonCall{python, "context"})
	if err != nil {
		return nil, err
	}
	return []Bar{
		versus("a logging call: CPU time of the calling thread", Pair{"a plain FileHandler", cpu[0], cpu[1], "µs"}, noLimit),
		{What: "entering and leaving `logbraid.context`: CPU time, µs", Got: cpu[2], Limit: 2 * cpu[0], AtMost: true, Detail: "without filters"},
	}, nil
}

// disabledLoguruCall measures a debug call that neither a sink nor the log wants. It runs with the measures of -release.
func disabledLoguruCall(ctx context.Context, b *Bench) ([]Bar, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	python := pythons[0]
	if exec.CommandContext(ctx, python[0], "-c", "import loguru").Run() != nil {
		fmt.Fprintln(b.Progress, "skipped: needs loguru")
		return nil, nil
	}
	cpu, err := timePythonCalls(ctx, b, pythonCall{python, "captured"}, pythonCall{python, "loguru"})
	if err != nil {
		return nil, err
	}
	return []Bar{versus("a disabled loguru call: CPU time", Pair{"loguru alone", cpu[0], cpu[1], "µs"}, 2)}, nil
}

// pythonCallAgainstRelease returns the measure that runs a case of calls.py in turns with the release.
func pythonCallAgainstRelease(name, what string, limit float64) func(context.Context, *Bench) ([]Bar, error) {
	return func(ctx context.Context, b *Bench) ([]Bar, error) {
		pythons, err := bothPythons(ctx, b)
		if pythons == nil {
			return nil, err
		}
		cpu, err := timePythonCalls(ctx, b, pythonCall{pythons[0], name}, pythonCall{pythons[1], name})
		if err != nil {
			return nil, err
		}
		return []Bar{versus(what+": CPU time", Pair{theRelease, cpu[0], cpu[1], "µs"}, limit)}, nil
	}
}

package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// A callCase is a case of calls.py, with the command line that starts Python for it.
type callCase struct {
	python []string
	name   string
}

// timePythonCalls runs cases of calls.py in turns, and returns the median CPU time of a call in each, in µs.
func timePythonCalls(ctx context.Context, b *Bench, cases []callCase) (medians []float64, err error) {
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
			if c.name == "context" {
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

// compareFileHandler compares a logging call with one to a plain FileHandler, and measures logbraid.context.
func compareFileHandler(ctx context.Context, b *Bench, python []string) ([]Result, error) {
	cpu, err := timePythonCalls(ctx, b, []callCase{{python, "logbraid"}, {python, "file"}, {python, "context"}})
	if err != nil {
		return nil, err
	}
	return []Result{
		compareCosts("a logging call: CPU time of the calling thread", Pair{"a plain FileHandler", cpu[0], cpu[1], "µs"}, noLimit),
		{What: "entering and leaving `logbraid.context`: CPU time, µs", Got: cpu[2], Limit: 2 * cpu[0], AtMost: true, Detail: "without filters"},
	}, nil
}

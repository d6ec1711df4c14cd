package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

const (
	pythonSteadyRate = "1000" // records per second
	pythonSteadyRow  = "a steady 1,000 records/s: CPU time of all processes per record"
)

// pythonSteady measures a script that logs at a moderate rate. Wake-ups and messages then cost more than the calls, which a
// flood hides.
func pythonSteady(ctx context.Context, b *Bench) ([]Result, error) {
	program, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	python, err := pythonWith("../..", program)
	if err != nil {
		return nil, err
	}
	cpu, err := timeSteadyCalls(ctx, b, []callCase{{python, "logbraid"}, {python, "file"}, {python, "queue"}})
	if err != nil {
		return nil, err
	}
	return []Result{
		compareCosts(pythonSteadyRow, Pair{"a plain FileHandler", cpu[0], cpu[1], "µs"}, noLimit),
		compareCosts(pythonSteadyRow, Pair{"QueueHandler and QueueListener", cpu[0], cpu[2], "µs"}, noLimit),
	}, nil
}

// timeSteadyCalls runs cases of calls.py in turns at the steady rate, and returns the CPU time of all processes per record, in µs.
// It subtracts a run with one record, so start and end do not count.
func timeSteadyCalls(ctx context.Context, b *Bench, cases []callCase) (micros []float64, err error) {
	dir, err := os.MkdirTemp(b.Dir, "steady")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("calls.py")
	if err != nil {
		return nil, err
	}
	const records = 5000
	seconds := make([][2][]float64, len(cases))
	for range b.Rounds {
		for i, c := range cases {
			for k, calls := range []int{1 + records, 1} {
				args := []string{script, c.name, strconv.Itoa(calls), os.DevNull, pythonSteadyRate}
				sample, err := wrappedJob{slices.Concat(c.python, args), calls}.run(ctx, dir)
				if err != nil {
					return nil, err
				}
				seconds[i][k] = append(seconds[i][k], sample.CPU.Seconds())
			}
		}
	}
	for _, s := range seconds {
		micros = append(micros, 1e6*(median(s[0])-median(s[1]))/records)
	}
	return micros, nil
}

package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// pythonBesideConsole measures a logging call that also goes to a console handler, in turns with the release.
func pythonBesideConsole(ctx context.Context, b *Bench) ([]Bar, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "python")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("beside.py")
	if err != nil {
		return nil, err
	}
	calls, result := max(1, b.Load.Records/20), filepath.Join(dir, "seconds")
	var micros [2][]float64
	for range 3 * b.Rounds {
		for i, python := range pythons {
			job := wrappedJob{slices.Concat(python, []string{script, strconv.Itoa(calls), result}), calls}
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
	cpu := Pair{theRelease, median(micros[0]), median(micros[1]), "µs"}
	return []Bar{versus("a Python call beside a console handler: CPU time", cpu, 0.85)}, nil
}

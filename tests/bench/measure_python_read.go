package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// readScript prints the CPU seconds that reading costs the Python process itself.
const readScript = `
import sys, time, logbraid
arguments = {"columns": sys.argv[2:]} if sys.argv[2:] else {}
began = time.process_time()
records = list(logbraid.read("logs", **arguments))
print(time.process_time() - began)
assert len(records) >= int(sys.argv[1])
`

// pythonRead measures list(logbraid.read()) in turns with the release, on the log of script.py.
func pythonRead(ctx context.Context, b *Bench) ([]Bar, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "read")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("script.py")
	if err != nil {
		return nil, err
	}
	const records = 100_000
	if err := new(cost).run(ctx, dir, slices.Concat(pythons[1], []string{script, "logbraid", strconv.Itoa(records / 4)})); err != nil {
		return nil, err
	}
	read := []string{"-c", readScript, strconv.Itoa(records)}
	commands := [][]string{slices.Concat(pythons[0], read), slices.Concat(pythons[1], read), slices.Concat(pythons[0], read, []string{"time", "msg", "pid"})}
	var costs [3]cost
	var own [3][]float64
	for range 3 * b.Rounds {
		for i, command := range commands {
			if err := costs[i].run(ctx, dir, command); err != nil {
				return nil, err
			}
			seconds, err := strconv.ParseFloat(strings.TrimSpace(string(costs[i].output)), 64)
			if err != nil {
				return nil, err
			}
			own[i] = append(own[i], seconds)
		}
	}
	return []Bar{
		versus("read of 100,000 records: CPU time in Python", Pair{theRelease, median(own[0]), median(own[1]), "s"}, 0.75),
		versus("read of 100,000 records: CPU time in all", costs[0].cpuBeside(theRelease, &costs[1]), noLimit),
		versus("read of three columns, beside whole records: CPU time in all", costs[2].cpuBeside(theRelease, &costs[1]), noLimit),
	}, nil
}

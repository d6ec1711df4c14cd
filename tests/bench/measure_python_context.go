package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// pythonContext measures what logbraid.context costs: a call outside any block in turns with the release, and a block.
func pythonContext(ctx context.Context, b *Bench) ([]Bar, error) {
	pythons, err := bothPythons(ctx, b)
	if pythons == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "python")
	if err != nil {
		return nil, err
	}
	script, err := filepath.Abs("blocks.py")
	if err != nil {
		return nil, err
	}
	count, result := max(1, b.Load.Records/20), filepath.Join(dir, "seconds")
	var calls, blocks [2][]float64 // µs
	for range 3 * b.Rounds {
		for i, python := range pythons {
			job := wrappedJob{slices.Concat(python, []string{script, strconv.Itoa(count), result}), count}
			if _, err := job.run(ctx, dir); err != nil {
				return nil, err
			}
			text, err := os.ReadFile(result)
			if err != nil {
				return nil, err
			}
			var call, block float64
			if _, err := fmt.Sscan(string(text), &call, &block); err != nil {
				return nil, err
			}
			calls[i], blocks[i] = append(calls[i], 1e6*call), append(blocks[i], 1e6*block)
		}
	}
	return []Bar{
		versus("a Python call outside any block: CPU time", Pair{theRelease, median(calls[0]), median(calls[1]), "µs"}, 1.05),
		versus("entering and leaving logbraid.context: CPU time", Pair{"a logging call", median(blocks[0]), median(calls[0]), "µs"}, 2),
	}, nil
}

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

var (
	querySizes = flag.String("query-mb", "500,5000", "sizes of the log for the measure query, in MB, rising")
	duckDBPath = flag.String("duckdb", "", "DuckDB's shell; empty: ../duckdb is built, which needs a C++ compiler")
)

// groupBy compares "collector query" with DuckDB on the same file. Both must give the same groups and sums.
func groupBy(ctx context.Context, b *Bench) (bars []Bar, err error) {
	collector, err := b.collector(ctx)
	if err != nil {
		return nil, err
	}
	duckDB, log := *duckDBPath, filepath.Join(b.Dir, "trades.jsonl")
	defer os.Remove(log)
	if duckDB == "" {
		duckDB = filepath.Join(b.Dir, "duckdb")
		build := exec.CommandContext(ctx, "go", "-C", "../duckdb", "build", "-o", duckDB, ".")
		build.Env = append(os.Environ(), "CGO_ENABLED=1")
		if out, err := build.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("build ../duckdb: %w: %s", err, out)
		}
	}
	commands := [2][]string{
		{collector, "query", "count", "sum(gain)", "--by", "trial", "--csv", "--dir", log},
		{duckDB, "-csv", "-c", "SELECT trial, count(*), sum(gain) FROM read_ndjson('" + log + "') GROUP BY trial ORDER BY trial"},
	}
	for size := range strings.SplitSeq(*querySizes, ",") {
		mb, err := strconv.ParseInt(size, 10, 32)
		if err == nil {
			err = writeTrades(log, mb*1e6)
		}
		if err != nil {
			return nil, err
		}
		var costs [2]queryCost
		for range b.Rounds {
			ours, err1 := costs[0].run(ctx, commands[0])
			theirs, err2 := costs[1].run(ctx, commands[1])
			if err := errors.Join(err1, err2); err != nil {
				return nil, err
			}
			if len(ours) < 2 || len(ours) != len(theirs) || !slices.EqualFunc(ours[1:], theirs[1:], sameSums) {
				return nil, fmt.Errorf("%d MB: the answers differ", mb)
			}
		}
		what := fmt.Sprintf("%d MB, group-by with sum, ", mb)
		against := func(name string, ours, theirs []float64) Bar {
			return Bar{What: what + name + " against DuckDB", Got: median(ours) / median(theirs), Limit: 1, AtMost: true,
				Detail: fmt.Sprintf("%.2f s and %.2f s", median(ours), median(theirs))}
		}
		bars = append(bars, against("CPU time", costs[0].cpu, costs[1].cpu), against("wall time", costs[0].wall, costs[1].wall),
			Bar{What: what + "memory in MB", Got: costs[0].memory, Limit: 100, AtMost: true, Detail: fmt.Sprintf("DuckDB %.0f MB", costs[1].memory)})
	}
	return bars, nil
}

// A queryCost is what the runs of one command took, in seconds and MB.
type queryCost struct {
	cpu, wall []float64
	memory    float64
}

func (c *queryCost) run(ctx context.Context, args []string) ([][]string, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	began := time.Now()
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", args[0], err)
	}
	state := cmd.ProcessState
	c.wall, c.cpu = append(c.wall, time.Since(began).Seconds()), append(c.cpu, (state.UserTime()+state.SystemTime()).Seconds())
	// Linux counts this process's peak as the child's least, so run the measure on its own.
	c.memory = max(c.memory, float64(state.SysUsage().(*syscall.Rusage).Maxrss)*1024/1e6)
	return csv.NewReader(bytes.NewReader(out)).ReadAll()
}

func sameSums(a, b []string) bool {
	x, err1 := strconv.ParseFloat(a[2], 64)
	y, err2 := strconv.ParseFloat(b[2], 64)
	return slices.Equal(a[:2], b[:2]) && err1 == nil && err2 == nil && math.Abs(x-y) < 1e-9
}

// writeTrades writes records like the demo's, 2,000 for each trial. All of them count, so no filter saves any parsing.
func writeTrades(path string, size int64) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	out, random, at := bufio.NewWriterSize(f, 1<<20), rand.New(rand.NewPCG(1, 2)), time.Now().UTC()
	middles := make([][]byte, 9973)
	for i := range middles {
		middles[i] = fmt.Appendf(nil, `,"market":"copper","bars":%d,"gain":%v,"cash":%v`, random.IntN(200), random.NormFloat64()/50, 1e4*random.Float64())
	}
	for trial := 0; size > 0; trial++ {
		head := fmt.Sprintf(`{"time":"%s","level":"info","logger":"trades","msg":"trade closed","trial":%d`,
			at.Add(time.Duration(trial)*time.Second).Format("2006-01-02T15:04:05.000000000Z"), trial)
		tail := fmt.Sprintf(`,"app":"search","worker":"w%d","run":"R%09d","seq":`, trial%4, trial)
		for seq := range int64(2000) {
			line := append(append(append(out.AvailableBuffer(), head...), middles[random.IntN(len(middles))]...), tail...)
			line = append(strconv.AppendInt(line, seq+1, 10), "}\n"...)
			out.Write(line)
			size -= int64(len(line))
		}
	}
	return errors.Join(out.Flush(), f.Sync(), f.Close())
}

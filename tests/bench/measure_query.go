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
	"time"
)

var (
	querySizes = flag.String("query-mb", "500,5000", "sizes of the log for the measure query, in MB, rising")
	duckDBPath = flag.String("duckdb", "", "DuckDB's shell; empty: ../duckdb is built, which needs a C++ compiler")
)

// groupBy compares "logbraid query" with DuckDB on the same file. Both must give the same groups and sums.
func groupBy(ctx context.Context, b *Bench) (results []Result, err error) {
	logbraid, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	duckDB, err := b.duckDB(ctx)
	if err != nil {
		return nil, err
	}
	log := filepath.Join(b.Dir, "trades.jsonl")
	defer os.Remove(log)
	commands := [][]string{
		{logbraid, "query", "count", "sum(gain)", "--by", "trial", "--csv", "--dir", log},
		{duckDB, "-csv", "-c", "SELECT trial, count(*), sum(gain) FROM read_ndjson('" + log + "') GROUP BY trial ORDER BY trial"},
		{logbraid, "logs", "--where", "trial=17", "--dir", log},
	}
	for size := range strings.SplitSeq(*querySizes, ",") {
		mb, err := strconv.ParseInt(size, 10, 32)
		if err == nil {
			err = writeTrades(log, mb*1e6)
		}
		if err != nil {
			return nil, err
		}
		if err := new(cost).run(ctx, b.Dir, []string{"wc", "-l", log}); err != nil { // into the cache
			return nil, err
		}
		c, err := b.runInterleaved(ctx, b.Dir, commands...)
		if err != nil {
			return nil, err
		}
		ours, err1 := csv.NewReader(bytes.NewReader(c[0].output)).ReadAll()
		theirs, err2 := csv.NewReader(bytes.NewReader(c[1].output)).ReadAll()
		if err1 != nil || err2 != nil || len(ours) < 2 || len(ours) != len(theirs) || !slices.EqualFunc(ours[1:], theirs[1:], sameSums) {
			return nil, errors.Join(fmt.Errorf("%d MB: the answers differ", mb), err1, err2)
		}
		what, limit := fmt.Sprintf("%d MB, group-by with sum: ", mb), 0.5
		if mb > 500 {
			limit = 0.6 // DuckDB's start counts for less
		}
		results = append(results, compareCosts(what+"wall time", c[0].wallPair("DuckDB", &c[1]), limit), compareCosts(what+"CPU time", c[0].cpuPair("DuckDB", &c[1]), 1),
			compareCosts(what+"memory", Pair{"DuckDB", c[0].memory, c[1].memory, "MB"}, 100/c[1].memory),
			Result{What: fmt.Sprintf("%d MB, memory of a search, MB", mb), Got: c[2].memory, Limit: 100, AtMost: true, Detail: "largest resident size"}.terminalOnly())
	}
	return results, nil
}

// duckDB returns the path of DuckDB's shell, which it builds unless -duckdb names one.
func (b *Bench) duckDB(ctx context.Context) (string, error) {
	if *duckDBPath != "" {
		return *duckDBPath, nil
	}
	path := filepath.Join(b.Dir, "duckdb")
	build := exec.CommandContext(ctx, "go", "-C", "../duckdb", "build", "-o", path, ".")
	build.Env = append(os.Environ(), "CGO_ENABLED=1")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build ../duckdb: %w: %s", err, out)
	}
	return path, nil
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

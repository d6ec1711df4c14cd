package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// tableCost compares "logbraid table" with a count by the same key, and with DuckDB, which must give the same last values.
func tableCost(ctx context.Context, b *Bench) ([]Result, error) {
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
	if err := writeTrades(log, 500e6); err != nil {
		return nil, err
	}
	const sql = `SELECT trial, arg_max(bars, seq) AS bars, arg_max(market, seq), arg_max(gain, seq), arg_max(cash, seq),
		min(time), max(time), count(*), count_if(level IN ('error', 'fatal')) FROM read_ndjson('%s') GROUP BY trial ORDER BY trial`
	c, err := b.runInterleaved(ctx, b.Dir,
		[]string{logbraid, "table", "trial", "--columns", "bars,market,gain,cash,start,duration,records,errors", "--csv", log},
		[]string{logbraid, "query", "count", "--by", "trial", "--csv", log},
		[]string{duckDB, "-csv", "-c", fmt.Sprintf(sql, log)})
	if err != nil {
		return nil, err
	}
	if ours := firstColumns(c[0].output, 2); len(ours) < 1000 || !bytes.Equal(ours, firstColumns(c[2].output, 2)) {
		return nil, fmt.Errorf("the table and DuckDB's differ:\n%.500s\n%.500s", c[0].output, c[2].output)
	}
	growth, err := tableGrowth(ctx, b, logbraid)
	return append([]Result{
		compareCosts("`table` on 500 MB: CPU time", c[0].cpuPair("`query count --by trial`", &c[1]), 3),
		compareCosts("`table` on 500 MB: CPU time", c[0].cpuPair("DuckDB", &c[2]), noLimit),
	}, growth...), err
}

// firstColumns returns the first n columns of CSV that has no quotes.
func firstColumns(csv []byte, n int) (kept []byte) {
	for line := range bytes.Lines(csv) {
		cells := bytes.Split(line, []byte(","))
		kept = fmt.Appendf(kept, "%s\n", cells[:min(n, len(cells))])
	}
	return kept
}

// tableGrowth compares sorted tables of 10,000 and 100,000 requests.
func tableGrowth(ctx context.Context, b *Bench, logbraid string) ([]Result, error) {
	const line = `{"time":"2026-03-10T10:00:00.000000000Z","level":"info","logger":"http","msg":"m","id":"%08x",%s,` +
		`"app":"shop","worker":"w1","run":"R000000000","seq":%d}` + "\n"
	var commands [][]string
	for _, requests := range []uint32{100_000, 10_000} {
		var text []byte
		for n := range requests {
			id := n * 2654435761 // odd, so no two are equal
			text = fmt.Appendf(text, line, id, fmt.Sprintf(`"route":"/api/%d","user":"u%d"`, n%20, n%500), 2*n+1)
			text = fmt.Appendf(text, line, id, fmt.Sprintf(`"status":200,"ms":%d`, id%997), 2*n+2)
		}
		log := filepath.Join(b.Dir, fmt.Sprint(requests, ".jsonl"))
		defer os.Remove(log)
		if err := os.WriteFile(log, text, 0o600); err != nil {
			return nil, err
		}
		commands = append(commands, []string{logbraid, "table", "id", "--sort", "ms", "--csv", log})
	}
	c, err := b.runInterleaved(ctx, b.Dir, commands...)
	if err != nil {
		return nil, err
	}
	return []Result{
		compareCosts("`table --sort` of 100,000 rows: CPU time", c[0].cpuPair("10,000 rows", &c[1]), 13),
		compareCosts("`table --sort` of 100,000 rows: memory", Pair{"10,000 rows", c[0].memory, c[1].memory, "MB"}, 10),
	}, nil
}

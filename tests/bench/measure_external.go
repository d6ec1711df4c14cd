package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

var externalSize = flag.Int("external-mb", 300, "size of the access log for the measure external, in MB")

// externalLogs measures questions about another program's file, an access log of nginx.
func externalLogs(ctx context.Context, b *Bench) ([]Result, error) {
	dir := filepath.Join(b.Dir, "external")
	defer os.RemoveAll(dir)
	logbraid, err := b.command(ctx, "logbraid")
	if err = errors.Join(err, os.MkdirAll(dir, 0o750)); err != nil {
		return nil, err
	}
	requests, err := writeAccessLog(filepath.Join(dir, "large.log"), *externalSize)
	if err != nil {
		return nil, err
	}
	if _, err := writeAccessLog(filepath.Join(dir, "small.log"), 1); err != nil {
		return nil, err
	}
	tail := func(file string) []string { return []string{logbraid, "logs", "--tail", "10", file} }
	c, err := b.runInterleaved(ctx, dir, tail("large.log"), tail("small.log"))
	if err != nil {
		return nil, err
	}
	if n := bytes.Count(c[0].output, []byte("\n")); n != 10 {
		return nil, fmt.Errorf("--tail 10 showed %d lines", n)
	}
	what := fmt.Sprintf("`logs --tail 10` on an nginx log of %d MB: CPU time", *externalSize)
	results := []Result{compareCosts(what, c[0].cpuPair("a file of 1 MB", &c[1]), 3)}

	if _, err := exec.LookPath("lnav"); err != nil {
		fmt.Fprintln(b.Progress, "skipped: needs lnav")
		return results, nil
	}
	const byLevel = ";SELECT log_level, count(*) FROM access_log GROUP BY log_level"
	c, err = b.runInterleaved(ctx, dir, []string{logbraid, "query", "count", "--by", "level", "--csv", "large.log"},
		[]string{"env", "HOME=" + dir, "XDG_CONFIG_HOME=" + dir, "lnav", "-n", "-c", byLevel, "-c", ":write-csv-to -", "large.log"})
	if err != nil {
		return nil, err
	}
	for _, run := range c {
		if want := fmt.Sprintf("info,%d\n", requests); !bytes.Contains(run.output, []byte(want)) {
			return nil, fmt.Errorf("got the counts %q, want %q among them", run.output, want)
		}
	}
	return append(results, compareCosts("`query count --by level` on that log: CPU time", c[0].cpuPair("lnav", &c[1]), 1)), nil
}

// writeAccessLog writes a log in nginx's combined format, with another client in each line. It returns how many requests succeeded.
// The others have the status 502, which both logbraid and lnav take for an error.
func writeAccessLog(path string, megabytes int) (succeeded int, err error) {
	file, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	w := bufio.NewWriter(file)
	random := rand.New(rand.NewPCG(1, 1))
	agents := []string{"Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/120.0 Safari/537.36", "curl/8.5.0"}
	at := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	for size, n := 0, 0; size < megabytes*1e6 && err == nil; size += n {
		status := 502
		if random.IntN(100) > 0 {
			status = 200
			succeeded++
		}
		at = at.Add(50 * time.Millisecond)
		n, err = fmt.Fprintf(w, "10.%d.%d.%d - - [%s] \"GET /api/orders/%d HTTP/1.1\" %d %d \"-\" %q\n",
			random.IntN(256), random.IntN(256), random.IntN(256), at.Format("02/Jan/2006:15:04:05 -0700"),
			random.IntN(100_000), status, random.IntN(50_000), agents[random.IntN(len(agents))])
	}
	return succeeded, errors.Join(err, w.Flush(), file.Close())
}

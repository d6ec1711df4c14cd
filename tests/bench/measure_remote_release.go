package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// remoteAgainstRelease asks questions in turns with the release, by URL and by directory. Each version reads from its own
// page, and both must print the same.
func remoteAgainstRelease(ctx context.Context, b *Bench) (results []Result, err error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	s := searchBench{Bench: b, dir: filepath.Join(b.Dir, "remote-release")}
	defer os.RemoveAll(s.dir)
	if err := demoLog(ctx, s.dir, *remoteSize); err != nil {
		return nil, err
	}
	var urls []string
	for _, program := range programs {
		url, stop, err := serveLog(ctx, program, s.dir)
		if err != nil {
			return nil, err
		}
		defer stop()
		urls = append(urls, url)
	}
	dirs := []string{s.dir, s.dir}
	const groupBy = "query count avg(price) --by market"
	for _, q := range []struct {
		command, how string
		sources      []string // parallel to programs
		limit        float64
	}{
		{groupBy, "by URL", urls, 0.5},
		{"errors", "by URL", urls, noLimit},
		{groupBy, "by directory", dirs, 1.05},
		{"errors", "by directory", dirs, 1.05},
		{"logs --json --grep refused -C 2", "by directory", dirs, 1.05},
	} {
		args := strings.Fields(q.command + " --dir")
		c, err := s.runAndCompare(ctx, slices.Concat(programs[:1], args, q.sources[:1]), slices.Concat(programs[1:], args, q.sources[1:]))
		if err != nil {
			return nil, err
		}
		what := fmt.Sprintf("`%s` %s: the reader's CPU time", q.command, q.how)
		results = append(results, compareCosts(what, c[0].cpuPair(theRelease, &c[1]), q.limit))
	}
	return results, nil
}

// serveLog starts "logbraid serve" on an indexed log, and returns its URL with the token. It waits until the page has read
// the log, which would compete with a measurement.
func serveLog(ctx context.Context, logbraid, dir string) (url string, stop func(), err error) {
	if err := new(cost).run(ctx, "", []string{logbraid, "jobs", "--dir", dir}); err != nil { // fills the index and the page cache
		return "", nil, err
	}
	log, err := os.Stat(filepath.Join(dir, "app.jsonl"))
	if err != nil {
		return "", nil, err
	}
	cmd := exec.CommandContext(ctx, logbraid, "serve", "--http", "127.0.0.1:0", dir)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return "", nil, err
	}
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	stop = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // was killed
	}
	url, err = bufio.NewReader(out).ReadString('\n')
	if err == nil {
		err = await(ctx, "the page to read the log", func() bool {
			n, _ := bytesRead(cmd.Process.Pid) // 0 after an error
			return n >= log.Size()
		})
	}
	if err != nil {
		stop()
		return "", nil, fmt.Errorf("serve %s: %w", dir, err)
	}
	return strings.TrimSpace(url), stop, nil
}

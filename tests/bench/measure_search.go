package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/bench/job"
)

// search compares "collector logs" with grep, zcat and tail on 5 GB: in one file, and rotated and compressed. Both sides must
// find the same records.
func search(ctx context.Context, b *Bench) ([]Bar, error) {
	if _, err := b.collector(ctx); err != nil {
		return nil, err
	}
	dir := filepath.Join(b.Dir, "search")
	defer os.RemoveAll(dir)
	if err := largeLog(ctx, dir); err != nil {
		return nil, err
	}
	const late = "$(tail -n 1000 app.jsonl | head -n 1 | cut -c 10-39)"
	const address = `'([0-9]+\.){3}[0-9]+'`
	var bars []Bar
	for _, c := range []struct {
		what, ours, theirs string
		quick              bool // does not read everything, so the bar is a time
	}{
		{"--grep timeout, against grep", "--grep timeout", "grep timeout app.jsonl", false},
		{"--grep of a number, against grep", "--grep '#1234567;'", "grep '#1234567;' app.jsonl", false},
		{"--grep of two words in any case, against grep -iE", "--grep '(?i)TIMEOUT|refused'", "grep -iE 'TIMEOUT|refused' app.jsonl", false},
		{"--grep without a word, against grep -E", "--grep '[0-9]{22}'", "grep -E '[0-9]{22}' app.jsonl", false},
		{"--grep of any IP address, against grep -E", "--grep " + address, "grep -E " + address + " app.jsonl", false},
		{"--where trial=17, against grep", "--where trial=17", `grep '"trial":17,' app.jsonl`, false},
		{"--level warn, against grep", "--level warn", `grep '"level":"warn"' app.jsonl`, false},
		{"--grep timeout in gzip files, against zcat and grep", "--grep timeout gz.jsonl", "zcat -f gz.jsonl.* gz.jsonl | grep timeout", false},
		{"--tail 100, beside tail", "--tail 100", "tail -n 100 app.jsonl", true},
		{"--since, beside tail", "--since " + late, "tail -n 1000 app.jsonl", true},
		{"--since in gzip files, beside tail", "gz.jsonl --since " + late, "tail -n 1000 app.jsonl", true},
	} {
		var took [2][]float64
		for n := range b.Rounds + 1 {
			var found [2][]byte
			for i, command := range []string{"../collector logs --dir . --json " + c.ours, c.theirs} {
				cmd := exec.CommandContext(ctx, "sh", "-c", command)
				cmd.Dir, cmd.Stderr, cmd.Env = dir, os.Stderr, append(os.Environ(), "LC_ALL=C") // where grep is fastest
				began := time.Now()
				var err error
				if found[i], err = cmd.Output(); err != nil {
					return nil, fmt.Errorf("%s: %w", command, err)
				}
				if n > 0 {
					took[i] = append(took[i], time.Since(began).Seconds())
				}
			}
			if len(found[0]) == 0 || !bytes.Equal(found[0], found[1]) {
				return nil, fmt.Errorf("%s: %d and %d bytes were found", c.what, len(found[0]), len(found[1]))
			}
		}
		ours, theirs := median(took[0]), median(took[1])
		bar := Bar{What: "5 GB, speed of logs " + c.what, Got: theirs / ours, Limit: 0.334, Detail: fmt.Sprintf("%.3f s and %.3f s", ours, theirs)}
		if c.quick {
			bar.What, bar.Got, bar.Limit, bar.AtMost = "5 GB, seconds for logs "+c.what, ours, 0.25, true
		}
		fmt.Fprintln(b.Progress, bar.What, bar.Detail)
		bars = append(bars, bar)
	}
	return bars, nil
}

// largeLog has a master write 5 GB into app.jsonl, and the same into gz.jsonl and its compressed files.
func largeLog(ctx context.Context, dir string) (err error) {
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "bench", FSync: "never", Handlers: []string{
		"json://" + dir + "/app.jsonl", "json://" + dir + "/gz.jsonl?rotate=100MiB&compress=gzip"}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Close(ctx), exec.Command("sync").Run()) }()
	p, err := m.Publisher("w1")
	if err != nil {
		return err
	}
	log := p.Logger("etl.load")
	for i := 0; i%10_000 != 0 || m.Stats().Collector.Bytes < 5e9 && ctx.Err() == nil; i++ {
		log.Info(string(job.Message(nil, 1, i)), slog.Int("trial", i/1000), slog.Int("rows", i), slog.String("table", "orders"))
		if i%10_000 == 0 {
			log.Warn("connect to exchange: timeout", slog.Int("attempt", i),
				slog.String("peer", "10.0.0.17"), slog.String("order", fmt.Sprintf("%022d", i)))
		}
	}
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		if plain, err := filepath.Glob(dir + "/gz.jsonl.*[0-9]"); len(plain) == 0 {
			return err
		}
	}
	return ctx.Err()
}

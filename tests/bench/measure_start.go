package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// bothPrograms returns today's logbraid and that of the release; none if the release has no such command.
func bothPrograms(ctx context.Context, b *Bench) ([]string, error) {
	old := filepath.Join(os.Getenv(oldCommands), "logbraid")
	if _, err := os.Stat(old); os.Getenv(oldCommands) == "" || err != nil {
		fmt.Fprintln(b.Progress, "skipped: needs -release COMMIT, of a release with the logbraid command")
		return nil, nil
	}
	now, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	return []string{now, old}, nil
}

// shortCommands returns the median CPU times of two commands that take turns, ten times in each round.
func (b *Bench) shortCommands(ctx context.Context, dir, peer string, commands ...[]string) (Pair, error) {
	turns := *b
	turns.Rounds *= 10
	costs, err := turns.runInterleaved(ctx, dir, commands...)
	if err != nil {
		return Pair{}, err
	}
	return costs[0].cpuPair(peer, &costs[1]), nil
}

func emptyJob(program, dir string) []string {
	return []string{program, "run", "--dir", dir, "--", "true"}
}

// startupCost compares the two commands that people wait for most often with those of the release.
func startupCost(ctx context.Context, b *Bench) ([]Result, error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "start")
	if err != nil {
		return nil, err
	}
	run, err := b.shortCommands(ctx, dir, theRelease, emptyJob(programs[0], "now"), emptyJob(programs[1], "release"))
	if err != nil {
		return nil, err
	}
	tail := func(program string) []string { return []string{program, "logs", "--dir", "release", "--tail", "1"} }
	logs, err := b.shortCommands(ctx, dir, theRelease, tail(programs[0]), tail(programs[1]))
	return []Result{compareCosts("`logs --tail 1`: CPU time", logs, 0.8), compareCosts("`run -- true`: CPU time", run, 1)}, err
}

// agedDirectory compares a job in a directory of many earlier ones with a job in a new directory, also for the release.
func agedDirectory(ctx context.Context, b *Bench) (results []Result, err error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	for i, what := range []string{"a job after 20,000 others: CPU time", "the same in the release"} {
		dir, err := os.MkdirTemp(b.Dir, "aged")
		if err != nil {
			return nil, err
		}
		var first cost
		if err := first.run(ctx, dir, []string{programs[i], "run", "--dir", "aged", "--", "echo", "done"}); err != nil {
			return nil, err
		}
		if err := repeatJob(ctx, filepath.Join(dir, "aged"), 20_000); err != nil {
			return nil, err
		}
		pair, err := b.shortCommands(ctx, dir, "a new directory", emptyJob(programs[i], "aged"), emptyJob(programs[i], "new"))
		if err != nil {
			return nil, err
		}
		results = append(results, compareCosts(what, pair, []float64{1.5, noLimit}[i]))
	}
	return results, nil
}

// repeatJob copies the one job of a log directory n times, with new IDs: its JSON records, its runs in the journal, and
// its zone in the time index. Running them would take an hour.
func repeatJob(ctx context.Context, dir string, n int) (err error) {
	records, err := os.ReadFile(filepath.Join(dir, layout.DefaultLog))
	if err != nil {
		return err
	}
	first, _, _ := bytes.Cut(records, []byte{'\n'})
	start, ok := jsonline.ScanTrailer(first)
	if !ok {
		return fmt.Errorf("the log begins with %q", first)
	}
	d, err := logdir.Open(ctx, dir, logdir.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	f, err := d.OpenFile(layout.DefaultLog, logdir.FileOptions{})
	if err != nil {
		return err
	}
	var commit logdir.Commit
	runs, at, index := maps.Clone(d.Runs()), f.CommittedCursor(), timeindex.NewWriter(dir, layout.DefaultLog)
	for i := range n {
		job := wire.NewRunID()
		lines := bytes.ReplaceAll(records, start.Run, []byte(job))
		f.Append(lines)
		index.Observe(at, lines)
		index.Flush()
		at.Offset += int64(len(lines))
		for id, r := range runs {
			r.LastSeen = time.Now().Add(time.Duration(i-n) * time.Minute).Unix()
			commit.Runs = append(commit.Runs, logdir.RunWithID{ID: strings.Replace(id, string(start.Run), job, 1), Run: r})
		}
	}
	return d.Commit(commit)
}

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// oldCommands is the variable by which measures find the commands of the release.
const oldCommands = "TEST_OLD_COMMANDS"

// theRelease is the peer of comparisons that stay out of the page.
const theRelease = "the release"

// buildRelease builds the commands of a commit, its own bench, and today's worker and adapter against its packages. They are kept in the user's
// cache directory, so that Go's build cache serves the next run.
func buildRelease(ctx context.Context, commit string) error {
	cache, err := os.UserCacheDir()
	if err != nil {
		return err
	}
	dir := filepath.Join(cache, "logbraid-bench", "release")
	const script = `rm -rf "$2/src"; mkdir -p "$2/src"; git -C ../.. archive "$1" | tar -x -C "$2/src"
		cp job/*.go "$2/src/tests/bench/job/"; rm -r "$2/src/tests/bench/worker"; cp -r worker adapter "$2/src/tests/bench/"
		go -C "$2/src" build -buildvcs=false -o "$2/" ./cmd/...
		go -C "$2/src/tests/bench" build -buildvcs=false -o "$2/" . ./worker ./adapter`
	if out, err := exec.CommandContext(ctx, "sh", "-ec", script, "sh", commit, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("build release %s: %w: %s", commit, err, out)
	}
	return os.Setenv(oldCommands, dir)
}

// releaseDir returns where the release was built; "" if it was not.
func releaseDir(b *Bench) string {
	dir := os.Getenv(oldCommands)
	if _, err := os.Stat(filepath.Join(dir, "bench")); dir == "" || err != nil {
		fmt.Fprintln(b.Progress, "skipped: needs -release COMMIT")
		return ""
	}
	return dir
}

// asReleased returns the contestant with the master and the workers of the release in dir.
func asReleased(c Contestant, dir string) Contestant {
	return Contestant{Name: c.Name + "-release", Run: func(ctx context.Context, r *Round) (string, error) {
		r.bench, r.worker = filepath.Join(dir, "bench"), filepath.Join(dir, "worker")
		return c.Run(ctx, r)
	}}
}

// latencyAgainstRelease measures the latency of a lone record in turns with that of the release.
func latencyAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	return compareLatency(ctx, b, asReleased(logbraidContestants()[0], dir), 1.05)
}

// writeAgainstRelease runs the native logger, slog and logrus in turns with those of the release.
func writeAgainstRelease(ctx context.Context, b *Bench) (results []Result, err error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	var all []Contestant
	for _, now := range []Contestant{logbraidContestants()[0], slogLibrary.ours(), logrusLibrary.ours()} {
		all = append(all, now, asReleased(now, dir))
	}
	t, err := b.Run(ctx, all)
	if err != nil {
		return nil, err
	}
	const limit = 0.97 // equal speed, within 3 %
	for i := range len(all) / 2 {
		now, was := &t.Rows[2*i], &t.Rows[2*i+1]
		results = append(results, compareRates(now.Name+": records/s", now, was, theRelease, limit),
			compareCosts(now.Name+": CPU time per million records", Pair{theRelease, now.CPU, was.CPU, "s"}, noLimit))
	}
	return results, nil
}

// callsAgainstRelease runs the log calls of tests/frontends in turns with those of the release.
func callsAgainstRelease(ctx context.Context, b *Bench) (results []Result, err error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	costs := [2]map[string][]float64{{}, {}}
	for range b.Rounds {
		for i, module := range []string{"../frontends", filepath.Join(dir, "src", "tests", "frontends")} {
			text, err := goOutput(ctx, module, "test", "-count=1", "-run", "Bars", "-bars", "-v", ".")
			found := callLine.FindAllStringSubmatch(text, -1)
			if err != nil || found == nil {
				return nil, errors.Join(err, fmt.Errorf("%s printed no figures:\n%s", module, text))
			}
			for _, m := range found {
				call, _, _ := strings.Cut(m[1], " / ")
				ns, _ := strconv.ParseFloat(m[2], 64) // digits
				costs[i][call] = append(costs[i][call], ns)
			}
		}
	}
	for _, call := range slices.Sorted(maps.Keys(costs[0])) {
		results = append(results, compareCosts("call cost: "+call, Pair{theRelease, median(costs[0][call]), median(costs[1][call]), "ns"}, 1.1))
	}
	return results, nil
}

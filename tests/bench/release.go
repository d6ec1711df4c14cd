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

// buildRelease builds the commands of a commit, and its own bench and worker, into dir.
func buildRelease(ctx context.Context, commit, dir string) error {
	const script = `mkdir -p "$2/src"; git -C ../.. archive "$1" | tar -x -C "$2/src"
		go -C "$2/src" build -o "$2/" ./cmd/collector ./cmd/embedded
		go -C "$2/src/tests/bench" build -o "$2/" . ./worker`
	if out, err := exec.CommandContext(ctx, "sh", "-ec", script, "sh", commit, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("build release %s: %w: %s", commit, err, out)
	}
	return os.Setenv(oldCommands, dir)
}

// againstRelease runs the first contestant, and the log calls of tests/frontends, in turns with those of the release.
func againstRelease(ctx context.Context, b *Bench) ([]Bar, error) {
	dir := os.Getenv(oldCommands)
	if _, err := os.Stat(filepath.Join(dir, "bench")); dir == "" || err != nil {
		fmt.Fprintln(b.Progress, "skipped: needs -release COMMIT")
		return nil, nil
	}
	now := ours()[0]
	was := Contestant{Name: "release", Run: func(ctx context.Context, r *Round) (string, error) {
		r.bench, r.worker = filepath.Join(dir, "bench"), filepath.Join(dir, "worker")
		return now.Run(ctx, r)
	}}
	t, err := b.Run(ctx, []Contestant{now, was})
	if err != nil {
		return nil, err
	}
	bars := []Bar{{What: "records/s, against the release", Got: ratio(t.Rows[0].figures, t.Rows[1].figures), Limit: 0.9,
		Detail: fmt.Sprintf("%s/s and %s/s", thousands(t.Rows[0].Rate), thousands(t.Rows[1].Rate))}}
	costs := [2]map[string][]float64{{}, {}}
	for range b.Rounds {
		for i, module := range []string{"../frontends", filepath.Join(dir, "src", "tests", "frontends")} {
			text, err := output(ctx, module, "test", "-count=1", "-run", "Bars", "-bars", "-v", ".")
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
		ours, theirs := median(costs[0][call]), median(costs[1][call])
		bars = append(bars, Bar{What: "call cost: " + call + ", against the release", Got: ours / theirs, Limit: 1.1, AtMost: true,
			Detail: fmt.Sprintf("%.0f ns and %.0f ns", ours, theirs)})
	}
	return bars, nil
}

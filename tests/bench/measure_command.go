package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// shortJobs compares what a worker that ends at once costs under Master.Command, with its relay, now and in the release.
func shortJobs(ctx context.Context, b *Bench) ([]Bar, error) {
	const jobs = 100 // of ./shortjobs
	release := releaseDir(b)
	if release == "" {
		return nil, nil
	}
	dir := filepath.Join(b.Dir, "command")
	defer os.RemoveAll(dir)
	source, err := filepath.Abs("shortjobs/main.go")
	if err != nil {
		return nil, err
	}
	masters := [2]string{filepath.Join(dir, "now"), filepath.Join(dir, "release")}
	for i, module := range []string{".", filepath.Join(release, "src", "tests", "bench")} {
		if out, err := exec.CommandContext(ctx, "go", "-C", module, "build", "-o", masters[i], source).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("build %s in %s: %w: %s", source, module, err, out)
		}
	}
	var ms [2][]float64
	for range b.Rounds {
		for i, master := range masters {
			f, err := wrappedJob{[]string{master}, jobs}.run(ctx, dir)
			if err != nil {
				return nil, err
			}
			ms[i] = append(ms[i], f.CPU.Seconds()*1e3/jobs)
		}
	}
	pair := Pair{theRelease, median(ms[0]), median(ms[1]), "ms"}
	return []Bar{versus("a short job under Master.Command: CPU time", pair, 1)}, nil
}

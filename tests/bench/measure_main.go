package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
)

// mainAgainstFromEnv runs one master through both entry points.
func mainAgainstFromEnv(ctx context.Context, b *Bench) ([]Bar, error) {
	dir := filepath.Join(b.Dir, "main")
	defer os.RemoveAll(dir)
	master := filepath.Join(dir, "entries")
	if out, err := exec.CommandContext(ctx, "go", "build", "-o", master, "./entries").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the master: %w: %s", err, out)
	}
	through := func(entry string) wrappedJob {
		return wrappedJob{[]string{master, entry, strconv.Itoa(b.Load.Records)}, 4 * b.Load.Records}
	}
	bar, err := raceJobs(ctx, b, dir, through("Main"), through("FromEnv"))
	bar.What, bar.Peer, bar.Limit = "four workers under embedded.Main", "embedded.FromEnv", 0.95
	bar.TerminalOnly = true
	return []Bar{bar}, err
}

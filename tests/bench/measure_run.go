package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// guest compares "logbraid run" with the release's embedded, which passes no output on.
func guest(ctx context.Context, b *Bench) ([]Bar, error) {
	const starts = 20 // in a round
	old := filepath.Join(os.Getenv(oldCommands), "embedded")
	if os.Getenv(oldCommands) == "" {
		fmt.Fprintln(b.Progress, "skipped: needs -release COMMIT")
		return nil, nil
	}
	program, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(b.Dir, "run")
	defer os.RemoveAll(dir)
	var lines []byte
	for i := range b.Load.Records {
		lines = append(append(lines, job.Message(nil, 1, i)...), '\n')
	}
	if err := os.Mkdir(dir, 0o750); err != nil {
		return nil, err
	}
	if err := os.WriteFile(dir+"/lines", lines, 0o600); err != nil {
		return nil, err
	}
	var ours, theirs cost
	for range starts * b.Rounds {
		if err := ours.run(ctx, dir, []string{program, "run", "--dir", "ours", "--", "true"}); err != nil {
			return nil, err
		}
		if err := theirs.run(ctx, dir, []string{old, "--dir", "theirs", "--", "true"}); err != nil {
			return nil, err
		}
	}
	const peer, flood = "embedded of the release", `exec "$@" --handler json://logs/app.jsonl -- cat lines >/dev/null`
	plain, err := raceJobs(ctx, b, dir,
		wrappedJob{[]string{"sh", "-c", flood, "sh", program, "run"}, b.Load.Records}, wrappedJob{[]string{"sh", "-c", flood, "sh", old}, b.Load.Records})
	plain.What, plain.Peer, plain.Limit = "plain lines through logbraid run, passed on to /dev/null", peer, 0.8
	return []Bar{
		versus("CPU of logbraid run -- true", ours.cpuBeside(peer, &theirs), 1.1),
		versus("time of logbraid run -- true", ours.wallBeside(peer, &theirs), 1.1),
		plain,
	}, err
}

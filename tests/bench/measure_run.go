package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// flood is a script that passes the file of preparePlainLines through the command in its arguments.
const flood = `exec "$@" --handler json://logs/app.jsonl -- cat lines >/dev/null`

// preparePlainLines creates dir, with a file of n plain lines.
func preparePlainLines(dir string, n int) error {
	var lines []byte
	for i := range n {
		lines = append(append(lines, job.Message(nil, 1, i)...), '\n')
	}
	if err := os.Mkdir(dir, 0o750); err != nil {
		return err
	}
	return os.WriteFile(dir+"/lines", lines, 0o600)
}

// runAgainstRelease compares the throughput of "logbraid run" with that of the release.
func runAgainstRelease(ctx context.Context, b *Bench) ([]Bar, error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	dir := filepath.Join(b.Dir, "run-release")
	defer os.RemoveAll(dir)
	if err := preparePlainLines(dir, b.Load.Records); err != nil {
		return nil, err
	}
	under := func(program string) wrappedJob {
		return wrappedJob{[]string{"sh", "-c", flood, "sh", program, "run"}, b.Load.Records}
	}
	plain, err := raceJobs(ctx, b, dir, under(programs[0]), under(programs[1]))
	plain.What, plain.Peer, plain.Limit = "plain lines through logbraid run", theRelease, 0.95
	return []Bar{plain}, err
}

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
	if err := preparePlainLines(dir, b.Load.Records); err != nil {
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
	const peer = "embedded of the release"
	plain, err := raceJobs(ctx, b, dir,
		wrappedJob{[]string{"sh", "-c", flood, "sh", program, "run"}, b.Load.Records}, wrappedJob{[]string{"sh", "-c", flood, "sh", old}, b.Load.Records})
	plain.What, plain.Peer, plain.Limit = "plain lines through logbraid run, passed on to /dev/null", peer, 0.8
	return []Bar{
		versus("CPU of logbraid run -- true", ours.cpuBeside(peer, &theirs), 1.1),
		versus("time of logbraid run -- true", ours.wallBeside(peer, &theirs), 1.1),
		plain,
	}, err
}

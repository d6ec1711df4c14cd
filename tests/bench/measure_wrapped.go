package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// A wrappedJob is a command that leaves its records in logs/app.jsonl.
type wrappedJob struct {
	args    []string
	records int
}

// wrapped measures programs under embedded, each from its start to its end.
func wrapped(ctx context.Context, b *Bench) ([]Bar, error) {
	dir := filepath.Join(b.Dir, "wrapped")
	defer os.RemoveAll(dir)
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	if text, err := output(ctx, "../..", "build", "-o", dir+"/", "./cmd/embedded"); err != nil {
		return nil, fmt.Errorf("build embedded: %w: %s", err, text)
	}
	under := func(commands string, records int, command ...string) wrappedJob {
		return wrappedJob{slices.Concat([]string{commands + "/embedded", "--handler", "json://logs/app.jsonl", "--"}, command), records}
	}
	each, children := max(1, b.Load.Records/20), 4*max(2, b.Load.Records/400)

	module, err := raceJobs(ctx, b, dir, under(dir, 4*each, "python3", here+"/wrapped.py", "pool", strconv.Itoa(each)),
		wrappedJob{[]string{"python3", here + "/design.py", "logs/app.jsonl", "4", strconv.Itoa(each)}, 4 * each})
	if err != nil {
		return nil, err
	}
	module.What, module.Peer, module.Limit = "records/s of four Python processes with the module", "QueueHandler and QueueListener", 2
	saturated, _, err := relayFigures(dir)
	if err != nil {
		return nil, err
	}
	if _, err := under(dir, children, "python3", here+"/wrapped.py", "children", strconv.Itoa(children)).run(ctx, dir); err != nil {
		return nil, err
	}
	churned, leaked, err := relayFigures(dir)
	bars := []Bar{module,
		{What: "private memory of a relay, MB", Got: max(saturated, churned), Limit: 20, AtMost: true, Detail: "anonymous resident memory, without the mapped buffer file"},
		{What: "descriptors that a relay keeps of short children", Got: leaked, AtMost: true, Detail: thousands(float64(children)) + " children"}}
	old := os.Getenv(oldCommands)
	if err != nil || old == "" {
		return bars, err
	}

	var lines []byte
	for i := range b.Load.Records {
		lines = append(append(lines, job.Message(nil, 1, i)...), '\n')
	}
	if err := os.WriteFile(dir+"/lines", lines, 0o600); err != nil {
		return nil, err
	}
	plain, err := raceJobs(ctx, b, dir, under(dir, b.Load.Records, "cat", "lines"), under(old, b.Load.Records, "cat", "lines"))
	plain.What, plain.Peer, plain.Limit = "plain lines through embedded", theRelease, 0.8
	return append(bars, plain), err
}

// raceJobs runs two jobs in turns, and compares their records/s.
func raceJobs(ctx context.Context, b *Bench, dir string, ours, rival wrappedJob) (Bar, error) {
	rows, err := jobsInTurns(ctx, b, dir, ours, rival)
	if err != nil {
		return Bar{}, err
	}
	return rates("", &rows[0], &rows[1], "", 0), nil
}

// jobsInTurns runs each job once in every round, and returns a row for each.
func jobsInTurns(ctx context.Context, b *Bench, dir string, jobs ...wrappedJob) (rows []Row, err error) {
	figures := make([][]Figure, len(jobs))
	for range b.Rounds {
		for i, j := range jobs {
			f, err := j.run(ctx, dir)
			if err != nil {
				return nil, err
			}
			figures[i] = append(figures[i], f)
		}
	}
	for _, f := range figures {
		rows = append(rows, newRow(Contestant{}, f))
	}
	return rows, nil
}

func (j wrappedJob) run(ctx context.Context, dir string) (Figure, error) {
	if err := os.Mkdir(dir+"/logs", 0o750); err != nil {
		return Figure{}, err
	}
	defer os.RemoveAll(dir + "/logs")
	cmd := exec.CommandContext(ctx, j.args[0], j.args[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONUNBUFFERED=")
	began := time.Now()
	if text, err := cmd.CombinedOutput(); err != nil {
		return Figure{}, fmt.Errorf("%v: %w: %s", j.args, err, text)
	}
	f := Figure{Records: j.records, Wall: time.Since(began), CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	log, err := os.ReadFile(dir + "/logs/app.jsonl")
	if n := bytes.Count(log, []byte(`"msg":"rec w`)); err == nil && n != j.records {
		err = fmt.Errorf("%v: %d of %d records are in the log", j.args, n, j.records)
	}
	return f, err
}

// relayFigures reads what wrapped.py has noted.
func relayFigures(dir string) (megabytes, descriptors float64, err error) {
	text, err := os.ReadFile(dir + "/relay")
	if err == nil {
		_, err = fmt.Sscan(string(text), &megabytes, &descriptors)
	}
	return megabytes * 1024 / 1e6, descriptors, err
}

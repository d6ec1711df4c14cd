package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"
)

// A wrappedJob is a command that leaves its records in logs/app.jsonl.
type wrappedJob struct {
	args    []string
	records int
}

// interleaveJobs runs each job once in every round, and returns a row for each.
func interleaveJobs(ctx context.Context, b *Bench, dir string, jobs ...wrappedJob) (rows []Row, err error) {
	samples := make([][]Sample, len(jobs))
	for range b.Rounds {
		for i, j := range jobs {
			f, err := j.run(ctx, dir)
			if err != nil {
				return nil, err
			}
			samples[i] = append(samples[i], f)
		}
	}
	for _, f := range samples {
		rows = append(rows, newRow(Contestant{}, f))
	}
	return rows, nil
}

func (j wrappedJob) run(ctx context.Context, dir string) (Sample, error) {
	if err := os.Mkdir(dir+"/logs", 0o750); err != nil {
		return Sample{}, err
	}
	defer os.RemoveAll(dir + "/logs")
	cmd := exec.CommandContext(ctx, j.args[0], j.args[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONUNBUFFERED=")
	began := time.Now()
	if text, err := cmd.CombinedOutput(); err != nil {
		return Sample{}, fmt.Errorf("%v: %w: %s", j.args, err, text)
	}
	f := Sample{Records: j.records, Wall: time.Since(began), CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	log, err := os.ReadFile(dir + "/logs/app.jsonl")
	if n := bytes.Count(log, []byte(`"msg":"rec w`)); err == nil && n != j.records {
		err = fmt.Errorf("%v: %d of %d records are in the log", j.args, n, j.records)
	}
	return f, err
}

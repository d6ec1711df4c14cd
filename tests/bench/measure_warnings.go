package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// A runningJob is "logbraid run" with a command that has printed a file, and prints a line now and then until it is ended.
type runningJob struct {
	cmd *exec.Cmd
	dir string
}

// startJob prints that many varied warnings, and returns when they are in dir/logs/app.jsonl.
func (b *Bench) startJob(ctx context.Context, dir string, records int) (*runningJob, error) {
	logbraid, err := b.command(ctx, "logbraid")
	if err == nil {
		err = writeLines(dir, records)
	}
	if err != nil {
		return nil, err
	}
	const script = "cat lines; until [ -e end ]; do echo INFO:job:waiting; sleep 0.1; done"
	j := &runningJob{exec.Command(logbraid, "run", "--handler", "json://logs/app.jsonl", "--", "sh", "-c", script), dir}
	j.cmd.Dir = dir
	if err := j.cmd.Start(); err != nil {
		return nil, err
	}
	err = await(ctx, "the job's records", func() bool {
		end, _ := exec.Command("tail", "-n", "3", dir+"/logs/app.jsonl").Output() // it may not be there yet
		return bytes.Contains(end, []byte("INFO:job:waiting"))
	})
	if err != nil {
		_, ended := j.end()
		return nil, errors.Join(err, ended)
	}
	return j, nil
}

func writeLines(dir string, records int) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	f, err := os.Create(dir + "/lines")
	if err != nil {
		return err
	}
	out, r := bufio.NewWriter(f), rand.New(rand.NewPCG(3, 4))
	for range records {
		fmt.Fprintf(out, "WARNING:etl:%s\n", job.Text(r))
	}
	return errors.Join(out.Flush(), f.Close())
}

// end ends the command, and returns the CPU seconds that the master takes from then on.
func (j *runningJob) end() (float64, error) {
	pid := j.cmd.Process.Pid
	before, err1 := ownCPU(pid)
	if err := os.WriteFile(j.dir+"/end", nil, 0o600); err != nil {
		return 0, errors.Join(err, j.cmd.Process.Kill(), j.cmd.Wait())
	}
	for unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	after, err2 := ownCPU(pid)
	return after - before, errors.Join(err1, err2, j.cmd.Wait())
}

// warnings measures the end of a job that has printed nothing but warnings, and "errors" on such a log.
func warnings(ctx context.Context, b *Bench) ([]Result, error) {
	dir := filepath.Join(b.Dir, "warnings")
	defer os.RemoveAll(dir)
	runJob := func(name string, records int) (float64, error) {
		j, err := b.startJob(ctx, filepath.Join(dir, name), records)
		if err != nil {
			return 0, err
		}
		return j.end()
	}
	seconds, err := runJob("many", b.Load.Records)
	results := []Result{{What: "end of a job that has only warnings, with its summary: CPU s", Got: seconds, Limit: 1, AtMost: true,
		Detail: thousands(float64(b.Load.Records)) + " warnings, one run"}}
	old := os.Getenv(oldCommands)
	if err != nil || old == "" {
		return results, err
	}
	if _, err := runJob("some", 20_000); err != nil {
		return nil, err
	}
	c, err := b.runInterleaved(ctx, dir+"/some", []string{filepath.Join(b.Dir, "logbraid"), "errors"}, []string{old + "/collector", "errors"})
	if err != nil {
		return nil, err
	}
	return append(results, compareCosts("`errors` on 20,000 varying texts: CPU time", c[0].cpuPair(theRelease, &c[1]), 0.4)), nil
}

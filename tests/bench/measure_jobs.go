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
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// A running is "logbraid run" with a command that has printed a file, and prints a line now and then until it is ended.
type running struct {
	cmd *exec.Cmd
	dir string
}

// startJob prints so many varied messages at a level, and returns when they are in dir/logs/app.jsonl.
func (b *Bench) startJob(ctx context.Context, dir, level string, records int) (*running, error) {
	logbraid, err := b.command(ctx, "logbraid")
	if err == nil {
		err = writeLines(dir, level, records)
	}
	if err != nil {
		return nil, err
	}
	const script = "cat lines; until [ -e end ]; do echo INFO:job:waiting; sleep 0.1; done"
	j := &running{exec.Command(logbraid, "run", "--handler", "json://logs/app.jsonl", "--", "sh", "-c", script), dir}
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

func writeLines(dir, level string, records int) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	f, err := os.Create(dir + "/lines")
	if err != nil {
		return err
	}
	out, r := bufio.NewWriter(f), rand.New(rand.NewPCG(3, 4))
	for range records {
		fmt.Fprintf(out, "%s:etl:%s\n", level, job.Text(r))
	}
	return errors.Join(out.Flush(), f.Close())
}

// end ends the command, and returns the CPU seconds that the master takes from then on.
func (j *running) end() (float64, error) {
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

// liveSearch searches a log again and again while it grows slowly and is synced every second.
func liveSearch(ctx context.Context, b *Bench) (bars []Bar, err error) {
	dir := filepath.Join(b.Dir, "live")
	defer os.RemoveAll(dir)
	j, err := b.startJob(ctx, dir, "INFO", 300_000)
	if err != nil {
		return nil, err
	}
	defer func() {
		_, ended := j.end()
		err = errors.Join(err, ended)
	}()
	var shares []float64
	for n := range b.Rounds + 1 {
		var c cost
		if err := errors.Join(c.run(ctx, dir, []string{"sleep", "1.5"}), c.run(ctx, dir, []string{j.cmd.Path, "logs", "--grep", "refused"})); err != nil {
			return nil, err
		}
		info, err := os.Stat(dir + "/logs/app.jsonl")
		if err != nil {
			return nil, err
		}
		if n > 0 {
			shares = append(shares, 100*float64(c.fromDisk)/float64(info.Size()))
		}
	}
	return []Bar{{What: "a repeated search of a slowly growing log: percent read from the disk", Got: median(shares), Limit: 25, AtMost: true,
		Detail: "of 300,000 records"}}, nil
}

// warnings measures the end of a job that has printed nothing but warnings, and "errors" on such a log.
func warnings(ctx context.Context, b *Bench) ([]Bar, error) {
	dir := filepath.Join(b.Dir, "warnings")
	defer os.RemoveAll(dir)
	runJob := func(name string, records int) (float64, error) {
		j, err := b.startJob(ctx, filepath.Join(dir, name), "WARNING", records)
		if err != nil {
			return 0, err
		}
		return j.end()
	}
	seconds, err := runJob("many", b.Load.Records)
	bars := []Bar{{What: "end of a job that has only warnings, with its summary: CPU s", Got: seconds, Limit: 1, AtMost: true,
		Detail: thousands(float64(b.Load.Records)) + " warnings, one run"}}
	old := os.Getenv(oldCommands)
	if err != nil || old == "" {
		return bars, err
	}
	if _, err := runJob("some", 20_000); err != nil {
		return nil, err
	}
	c, err := b.inTurns(ctx, dir+"/some", []string{filepath.Join(b.Dir, "logbraid"), "errors"}, []string{old + "/collector", "errors"})
	if err != nil {
		return nil, err
	}
	return append(bars, versus("`errors` on 20,000 varying texts: CPU time", c[0].cpuBeside(theRelease, &c[1]), 0.4)), nil
}

// zstdRotation has this version and the release compress the same rotated file.
func zstdRotation(ctx context.Context, b *Bench) ([]Bar, error) {
	dir, old := filepath.Join(b.Dir, "zstd"), os.Getenv(oldCommands)
	if old == "" {
		fmt.Fprintln(b.Progress, "skipped: needs -release COMMIT")
		return nil, nil
	}
	defer os.RemoveAll(dir)
	current, err := b.command(ctx, "embedded")
	if err == nil {
		err = demoLog(ctx, dir, 200)
	}
	if err != nil {
		return nil, err
	}
	var costs [2]cost
	var sizes [2]float64
	for n := range 2 * b.Rounds {
		const rotated, packing = "logs/app.jsonl.000001", "json://logs/app.jsonl?rotate=1GiB&compress=zstd"
		program, at := []string{current, old + "/embedded"}[n%2], filepath.Join(dir, strconv.Itoa(n))
		err := errors.Join(os.MkdirAll(at+"/logs", 0o750), os.Link(dir+"/app.jsonl", at+"/"+rotated),
			new(cost).run(ctx, at, []string{program, "--handler", "json://logs/app.jsonl?rotate=1GiB", "--", "true"}), // takes the file over
			costs[n%2].run(ctx, at, []string{program, "--handler", packing, "--",
				"timeout", "120", "sh", "-c", "while [ -e " + rotated + " ]; do sleep 0.5; done"}))
		var idle cost
		info, missing := os.Stat(at + "/" + rotated + ".zst")
		if err := errors.Join(err, missing, idle.run(ctx, at, []string{program, "--handler", packing, "--", "true"})); err != nil {
			return nil, err
		}
		costs[n%2].cpu[n/2] -= idle.cpu[0]
		sizes[n%2] = float64(info.Size()) / 1e6
	}
	return []Bar{versus("zstd of 200 MB: CPU time beyond that of a start of the master", costs[0].cpuBeside(theRelease, &costs[1]), 0.7),
		versus("zstd of 200 MB: size", Pair{theRelease, sizes[0], sizes[1], "MB"}, 1)}, nil
}

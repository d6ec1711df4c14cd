package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// A cost is what the runs of one command took.
type cost struct {
	cpu, wall []float64 // seconds
	memory    float64   // the most, in MB
	output    []byte    // of the last run
}

func (c *cost) run(ctx context.Context, dir string, args []string) error {
	peakFile, err := os.CreateTemp("", "peak")
	if err != nil {
		return err
	}
	defer os.Remove(peakFile.Name())
	defer peakFile.Close()
	var stderr bytes.Buffer
	measured := withPeakFile(peakFile.Name(), args)
	cmd := exec.CommandContext(ctx, measured[0], measured[1:]...)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	cmd.Env = append(os.Environ(), "LC_ALL=C") // where grep is fastest
	began := time.Now()
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%v: %w: %s", args, err, &stderr)
	}
	state := cmd.ProcessState
	c.wall = append(c.wall, time.Since(began).Seconds())
	c.cpu = append(c.cpu, (state.UserTime() + state.SystemTime()).Seconds())
	c.output = out
	peak, err := readPeakFile(peakFile.Name())
	c.memory = max(c.memory, float64(peak)/1e6)
	return err
}

// runInterleaved runs commands one after another, once for each round.
func (b *Bench) runInterleaved(ctx context.Context, dir string, commands ...[]string) ([]cost, error) {
	costs := make([]cost, len(commands))
	for range b.Rounds {
		for i, args := range commands {
			if err := costs[i].run(ctx, dir, args); err != nil {
				return nil, err
			}
		}
	}
	return costs, nil
}

func (c *cost) cpuPair(peer string, theirs *cost) Pair {
	return Pair{peer, median(c.cpu), median(theirs.cpu), "s"}
}

func (c *cost) wallPair(peer string, theirs *cost) Pair {
	return Pair{peer, median(c.wall), median(theirs.wall), "s"}
}

// command builds one of the project's commands, once, unless TEST_COMMANDS names a directory that has them.
func (b *Bench) command(ctx context.Context, name string) (path string, err error) {
	path = filepath.Join(b.Dir, name)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if built := os.Getenv("TEST_COMMANDS"); built != "" {
		program, err := filepath.Abs(filepath.Join(built, name))
		return path, errors.Join(err, os.Symlink(program, path))
	}
	build := exec.CommandContext(ctx, "go", "-C", "../..", "build", "-o", path, "./cmd/"+name)
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // as released; it also runs in an empty container
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", name, err, out)
	}
	return path, nil
}

// await polls until something has happened.
func await(ctx context.Context, what string, done func() bool) error {
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if ctx.Err() != nil || time.Now().After(end) {
			return fmt.Errorf("gave up waiting for %s", what)
		}
	}
	return nil
}

// ownCPU returns the CPU seconds of a process without its children, by proc_pid_stat(5); also of one that is not yet waited for.
func ownCPU(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	const userAt, ticksPerSecond = 11, 100 // behind the name
	var user, system float64
	_, err = fmt.Sscan(string(bytes.Join(bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])[userAt:], []byte(" "))), &user, &system)
	return (user + system) / ticksPerSecond, err
}

// bytesRead returns rchar of proc_pid_io(5), which counts reads from the page cache too, and those of reaped children.
func bytesRead(pid int) (n int64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err == nil {
		_, err = fmt.Sscanf(string(text), "rchar: %d", &n)
	}
	return n, err
}

// bytesReadBy returns the bytes that a command reads. The bench must read nothing else meanwhile.
func bytesReadBy(ctx context.Context, args []string) (int64, error) {
	var c cost
	before, err1 := bytesRead(os.Getpid())
	err2 := c.run(ctx, "", args)
	after, err3 := bytesRead(os.Getpid())
	return after - before - int64(len(c.output)), errors.Join(err1, err2, err3)
}

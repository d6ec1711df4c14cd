package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	listedWorkers = 100
	listedScript  = `import logbraid, os, time
logbraid.setup_logging()
with logbraid.context(trial=os.getpid()):
    logbraid.info("begun")
    time.sleep(600)`
)

// listTasks times "logbraid tasks" from start to exit. Each worker is a Python process with a relay of its own.
func listTasks(ctx context.Context, b *Bench) (results []Result, _ error) {
	program := filepath.Join(b.Dir, "tasks-logbraid")
	build := exec.CommandContext(ctx, "go", "build", "-o", program, "./cmd/logbraid")
	build.Dir = "../.."
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build logbraid: %w: %s", err, out)
	}
	for _, delivery := range []string{"direct", "stream"} {
		seconds, err := timeListings(ctx, b, program, delivery)
		if err != nil {
			return nil, err
		}
		results = append(results, Result{
			What: "seconds for logbraid tasks with 100 workers, " + delivery + " delivery",
			Got:  slices.Max(seconds), Limit: 1, AtMost: true, Detail: "the slowest of 5; the fastest took " + formatNumber(slices.Min(seconds)),
		})
	}
	return results, nil
}

func timeListings(ctx context.Context, b *Bench, program, delivery string) (seconds []float64, _ error) {
	dir, err := os.MkdirTemp(b.Dir, "tasks")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	job := exec.Command(program, "run", "--dir", dir, "--delivery", delivery, "-n", strconv.Itoa(listedWorkers), "--", "python3", "-c", listedScript)
	if err := job.Start(); err != nil {
		return nil, err
	}
	defer func() { _ = errors.Join(job.Process.Signal(syscall.SIGTERM), job.Wait()) }()
	list := func() (tasks int) {
		out, _ := exec.CommandContext(ctx, program, "tasks", "--dir", dir).Output() // a failure lists none
		return strings.Count(string(out), "trial=")
	}
	for list() < listedWorkers && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	for range 5 {
		began := time.Now()
		if n := list(); n != listedWorkers {
			return nil, fmt.Errorf("%d tasks are listed, want %d", n, listedWorkers)
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	return seconds, nil
}

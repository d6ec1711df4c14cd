package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// containerMiB is the collector's memory limit in the shipped deployments.
const containerMiB = 512

// yearInContainer asks the year's questions inside the collector's container, with the page open, before and after a burst.
// It fails if a command does not answer or the collector dies. It needs a local Docker Engine.
func yearInContainer(ctx context.Context, b *Bench) (results []Result, err error) {
	if limits, _ := docker(ctx, "info", "--format", "{{.MemoryLimit}}"); limits != "true" {
		fmt.Fprintln(b.Progress, "skipped: no Docker Engine that can limit memory")
		return nil, nil
	}
	logbraid, err1 := b.command(ctx, "logbraid")
	dir, err2 := b.copyYearLog(ctx, *yearRuns)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, err := startServer(&server.Options{Host: "127.0.0.1", Port: -1})
	if err != nil {
		return nil, err
	}
	defer s.Shutdown()

	name := fmt.Sprint("logbraid-bench-", os.Getpid())
	c := &yearCollector{logbraid: []string{"docker", "exec", name, logbraid}, dir: dir, runs: *yearRuns}
	defer func() { err = removeContainer(name, err) }()
	pid, err := startContainer(ctx, name, dir, append([]string{logbraid}, c.args(s.ClientURL())...))
	if err != nil {
		return nil, err
	}
	if err := c.awaitHealthy(ctx); err != nil {
		return nil, err
	}
	closeTab := openTab(ctx, c.page)
	defer func() { err = errors.Join(err, closeTab()) }()
	for _, burst := range []int{runsPerDay, *yearRuns / 10 * 3} {
		if err := c.receive(s.ClientURL(), burst); err != nil {
			return nil, err
		}
		for _, q := range c.questions() {
			began := time.Now()
			if err := q.ask(c.command(ctx, q.args...)); err != nil {
				return nil, fmt.Errorf("after %d more runs: %w", burst, err)
			}
			fmt.Fprintf(b.Progress, "%d runs: %s answered in %.1f s; the collector's peak is %d MiB\n",
				c.runs, q.name, time.Since(began).Seconds(), peakSoFar(pid)/mebibyte)
		}
		results = append(results, Result{
			What: fmt.Sprintf("collector in a container after %d more runs, MiB", burst),
			Got:  float64(peakSoFar(pid)) / mebibyte, Limit: containerMiB, AtMost: true, Detail: "every command answered inside it",
		})
	}
	return results, c.awaitHealthy(ctx)
}

// startContainer runs a static program in an empty image, without swap. The program and dir keep their paths, and loopback
// is the host's.
func startContainer(ctx context.Context, name, dir string, command []string) (pid int, err error) {
	if _, err := docker(ctx, "import", os.DevNull, name); err != nil {
		return 0, err
	}
	limit := fmt.Sprint(containerMiB, "m")
	run := []string{
		"run", "--detach", "--name", name, "--memory", limit, "--memory-swap", limit, "--network", "host",
		"--user", fmt.Sprint(os.Getuid(), ":", os.Getgid()),
		"--volume", command[0] + ":" + command[0] + ":ro", "--volume", dir + ":" + dir, name,
	}
	if _, err := docker(ctx, append(run, command...)...); err != nil {
		return 0, err
	}
	out, err := docker(ctx, "inspect", "--format", "{{.State.Pid}}", name)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(out)
}

// removeContainer removes the container and its image. It returns failure, if any, with the container's state and output.
func removeContainer(name string, failure error) error {
	ctx := context.Background()
	if failure != nil {
		state, _ := docker(ctx, "inspect", "--format", "{{.State.Status}}, out of memory: {{.State.OOMKilled}}", name)
		output, _ := docker(ctx, "logs", "--tail", "10", name)
		failure = fmt.Errorf("%w\ncontainer: %s\n%s", failure, state, output)
	}
	_, err1 := docker(ctx, "rm", "--force", name)
	_, err2 := docker(ctx, "rmi", name)
	return errors.Join(failure, err1, err2)
}

func docker(ctx context.Context, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, "docker", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("docker %s: %w: %s", args[0], err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

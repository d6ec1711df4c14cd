package main

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// A yearCollector is a collector on a log of short runs, on this machine or in a container.
type yearCollector struct {
	logbraid []string // the command line that runs logbraid next to it
	dir      string
	runs     int      // in the log; a multiple of 100
	page     *url.URL // set by awaitHealthy
}

// args returns the arguments that start the collector.
func (c *yearCollector) args(natsURL string) []string {
	return []string{"collect", "--dir", c.dir, "--handler", yearHandler(c.dir), "--nats-url", natsURL, "--http", "127.0.0.1:0"}
}

func (c *yearCollector) command(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, c.logbraid[0], slices.Concat(c.logbraid[1:], args)...)
}

func (c *yearCollector) awaitHealthy(ctx context.Context) error {
	healthy := func() bool { return c.command(ctx, "healthcheck", "--dir", c.dir).Run() == nil }
	if err := await(ctx, "a healthy collector", healthy); err != nil {
		return err
	}
	out, err := c.command(ctx, "page", "--dir", c.dir).Output()
	if err != nil {
		return fmt.Errorf("ask for the page's URL: %w", err)
	}
	c.page, err = url.Parse(strings.TrimSpace(string(out)))
	return err
}

// receive sends more runs to the collector.
func (c *yearCollector) receive(natsURL string, runs int) error {
	c.runs += runs
	return shortRuns{count: runs}.send(natsURL)
}

// A yearQuestion is a command, and how to recognize that it has answered for the whole log.
type yearQuestion struct {
	name     string
	args     []string
	exitCode int
	answer   string // a regular expression
}

func (c *yearCollector) questions() []yearQuestion {
	killed := c.runs / 100 * killedPercent
	withSeparators := strings.Join(strings.Split(fmt.Sprint(killed), ""), ",?")
	verdict := fmt.Sprintf(`in order, each once\nunknown: .*\b%s relays killed`, withSeparators)
	return []yearQuestion{
		{"verify", []string{"verify", c.dir}, 3, verdict},
		{"errors", []string{"errors", "--dir", c.dir}, 3, fmt.Sprintf(`\n%d .*output may be missing`, killed)},
		{"errors --since 1d", []string{"errors", "--dir", c.dir, "--since", "1d"}, 3, `output may be missing`},
		{"stats", []string{"stats", "--dir", c.dir}, 0, fmt.Sprintf(` %d +%[1]d +0 +0 +total`, c.runs*recordsPerShortRun)},
		{"verify URL", []string{"verify", c.page.String()}, 3, verdict},
	}
}

// ask runs a command that has the question's arguments, and checks the answer.
func (q yearQuestion) ask(cmd *exec.Cmd) error {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != q.exitCode || !regexp.MustCompile(q.answer).Match(out) {
		return fmt.Errorf("%s: got %v, want exit status %d and %q:\n%s%s",
			q.name, err, q.exitCode, q.answer, out[max(0, len(out)-2000):], &stderr)
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

const (
	runsPerDay = 3000
	mebibyte   = 1 << 20

	maxYearCollectorMiB = 250
	maxYearCommandMiB   = 200
	maxYearIdlePercent  = 2
)

// yearOfRuns measures a collector and the commands on a year of short runs, and on a tenth as many. It takes one round.
// Each run has two records and a new worker name, and is delivered directly; 3 % vanish and 1 % are killed.
func yearOfRuns(ctx context.Context, b *Bench) ([]Result, error) {
	tenth, err := b.measureYear(ctx, *yearRuns/10)
	if err != nil {
		return nil, err
	}
	results, err := b.measureYear(ctx, *yearRuns)
	if err != nil {
		return nil, err
	}
	for i := range results {
		small := SizedFigure{formatCount(*yearRuns/10) + " runs", tenth[i].Got}
		large := SizedFigure{formatCount(*yearRuns) + " runs", results[i].Got}
		results[i].BySize = []SizedFigure{small, large}
		results[i].Detail = fmt.Sprintf("%s; %s with %s", large.Size, formatNumber(small.Value), small.Size)
	}
	return results, nil
}

// measureYear starts a collector with alerts and without a memory limit. It gets a day's runs while its page is open.
func (b *Bench) measureYear(ctx context.Context, runs int) (results []Result, err error) {
	logbraid, err1 := b.command(ctx, "logbraid")
	dir, err2 := b.copyYearLog(ctx, runs)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, err := startServer(&server.Options{Host: "127.0.0.1", Port: -1})
	if err != nil {
		return nil, err
	}
	defer s.Shutdown()
	r := b.round(ctx, b.Dir)
	defer r.kill()
	c := &yearCollector{logbraid: []string{logbraid}, dir: dir, runs: runs}
	collect := c.command(ctx, c.args(s.ClientURL())...)
	collect.Env = append(os.Environ(), "LOGBRAID_ALERT=cat >/dev/null")
	p, err := r.Start(collect)
	if err != nil {
		return nil, err
	}
	if err := c.awaitHealthy(ctx); err != nil {
		return nil, errors.Join(err, r.Stop(p))
	}
	add := func(what string, got, limit float64) {
		fmt.Fprintf(b.Progress, "%d runs: %s: %s\n", runs, what, formatNumber(got))
		results = append(results, Result{What: what, Got: got, Limit: limit, AtMost: true})
	}
	collectorPeak := func() float64 { return float64(peakSoFar(p.cmd.Process.Pid)) / mebibyte }

	closeTab := openTab(ctx, c.page)
	err = c.receive(s.ClientURL(), runsPerDay)
	time.Sleep(vanishTime)
	add("idle collector with the page open, % of a core", r.percentOfCore(), noLimit)
	add("collector with the page open, MiB", collectorPeak(), maxYearCollectorMiB)
	if err := errors.Join(err, closeTab()); err != nil {
		return nil, err
	}
	time.Sleep(idleSettle)
	add("idle collector, % of a core", r.percentOfCore(), maxYearIdlePercent)

	peakFile := filepath.Join(b.Dir, "year-peak")
	for _, q := range c.questions() {
		args := withPeakFile(peakFile, slices.Concat(c.logbraid, q.args))
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		err1 := q.ask(cmd)
		peak, err2 := readPeakFile(peakFile)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		add("`"+q.name+"`, MiB", float64(peak)/mebibyte, maxYearCommandMiB)
		add("`"+q.name+"`, CPU s", (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), noLimit)
	}
	add("collector after `verify URL`, MiB", collectorPeak(), noLimit)
	return results, r.Stop(p, 3)
}

// percentOfCore returns the CPU use of the round's processes during the next idleWindow.
func (r *Round) percentOfCore() float64 {
	began, spent := time.Now(), r.cpuTime()
	time.Sleep(idleWindow)
	return 100 * (r.cpuTime() - spent).Seconds() / time.Since(began).Seconds()
}

package main

import (
	"context"
	"strings"
	"time"
)

// tuning measures the CPU time of saturated logrus workers and of their master, with each setting that the operator's
// guide suggests for them.
func tuning(ctx context.Context, b *Bench) ([]Result, error) {
	noText := []string{"json://DIR/app.jsonl", "console://stderr?level=warn"}
	all := []Contestant{
		{Name: "default", About: "default", Run: logbraid(setup{Env: []string{withLogrus}})},
		{Name: "gogc", About: "`GOGC=400` in the workers", Run: logbraid(setup{Env: []string{withLogrus, "GOGC=400"}})},
		{Name: "no-text", About: "no text file", Run: logbraid(setup{Env: []string{withLogrus}, Handlers: noText})},
	}
	t, err := b.withLoadDivisor(4).Run(ctx, all)
	if err != nil {
		return nil, err
	}
	return []Result{
		t.cpuByContestant("workers: CPU s per million", func(s Sample) time.Duration { return s.WorkerCPU }),
		t.cpuByContestant("master: CPU s per million", func(s Sample) time.Duration { return s.CPU - s.WorkerCPU }),
	}, nil
}

// cpuByContestant returns the medians of a part of the CPU time, with a column for each contestant.
func (t *Table) cpuByContestant(what string, part func(Sample) time.Duration) Result {
	r := Result{What: what}
	var details []string
	for _, row := range t.Rows {
		var costs []float64
		for _, s := range row.samples {
			costs = append(costs, Sample{Records: s.Records, CPU: part(s)}.perMillion())
		}
		r.BySize = append(r.BySize, SizedFigure{row.About, median(costs)})
		details = append(details, row.About+": "+formatNumber(median(costs)))
	}
	r.Got = r.BySize[0].Value
	r.Detail = strings.Join(details[1:], "; ")
	return r
}

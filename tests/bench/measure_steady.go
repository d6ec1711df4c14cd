package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
)

// The columns of the measure "steady".
const (
	steadyDefault = iota
	steadyLongWait
	steadyFile
	steadyPerRecord
	steadyColumns
)

var steadyHeadings = [steadyColumns]string{"logbraid", "with 100 ms", "plain file", "a message per record"}

const (
	defaultBatchWait = "LOGBRAID_BATCH_WAIT="
	longBatchWait    = "LOGBRAID_BATCH_WAIT=100ms"
)

// A steadyRow is one load, and the systems that run it.
type steadyRow struct {
	name string
	runs [steadyColumns]steadyRun

	released steadyRun // the first column with -release; nil without it

	limit float64 // the target for logbraid's CPU time, as times the plain file's
}

// steady measures everyday rates, at which wake-ups, messages and commits cost more than the log calls.
func steady(ctx context.Context, b *Bench) ([]Result, error) {
	release := releaseDir(b)
	python, err := steadyPythonRow(ctx, b, 1000, release)
	if err != nil {
		return nil, err
	}
	rows := []steadyRow{
		steadyGoRow(b, 0, noLimit, release),
		steadyGoRow(b, 10, noLimit, release),
		steadyGoRow(b, 100, 1.4, release),
		steadyGoRow(b, 1000, 1.4, release),
		python,
	}
	var cpuResults, writtenResults []Result
	for _, row := range rows {
		m, err := row.measure(ctx, b)
		if err != nil {
			return nil, err
		}
		cpuResults = append(cpuResults, m.cpu.result(row.name+": CPU ms/s"))
		compare := func(peer string, cpu []float64, limit float64) {
			pair := Pair{peer, median(m.cpu[steadyDefault]), median(cpu), "ms/s"}
			cpuResults = append(cpuResults, compareCosts(row.name+": CPU time", pair, limit).terminalOnly())
		}
		if row.limit != noLimit {
			compare(steadyHeadings[steadyFile], m.cpu[steadyFile], row.limit)
		}
		if row.released != nil {
			compare(theRelease, m.releasedCPU, noise)
		}
		writtenResults = append(writtenResults, m.written.result(row.name+": kB/s written"))
	}
	return append(cpuResults, writtenResults...), nil
}

func steadyGoName(b *Bench, rate int) string {
	return fmt.Sprintf("Go, %d × %s records/s", b.Load.Workers, formatCount(rate))
}

// steadyGoRow returns a row of Go workers. release is the directory of the release, or "".
func steadyGoRow(b *Bench, rate int, limit float64, release string) steadyRow {
	logrusPerRecord := func(_ context.Context, r *Round) (string, error) { return runPerRecordWith(r, withLogrus) }
	ours := Contestant{Run: logbraid(setup{Env: []string{withLogrus, defaultBatchWait}})}
	row := steadyRow{
		name: steadyGoName(b, rate),
		runs: [...]steadyRun{
			steadyDefault:   b.steadyGo(rate, ours.Run),
			steadyLongWait:  b.steadyGo(rate, logbraid(setup{Env: []string{withLogrus, longBatchWait}})),
			steadyFile:      b.steadyGo(rate, runAppend(withLogrus)),
			steadyPerRecord: b.steadyGo(rate, logrusPerRecord),
		},
		limit: limit,
	}
	if release != "" {
		row.released = b.steadyGo(rate, asReleased(ours, release).Run)
	}
	return row
}

func steadyPythonRow(ctx context.Context, b *Bench, rate int, release string) (steadyRow, error) {
	program, err := b.command(ctx, "logbraid")
	if err != nil {
		return steadyRow{}, err
	}
	python, err := pythonWith("../..", program)
	if err != nil {
		return steadyRow{}, err
	}
	with := func(variable string) []string { return append([]string{"env", variable}, python...) }
	row := steadyRow{
		name: fmt.Sprintf("Python, 1 × %s records/s", formatCount(rate)),
		runs: [...]steadyRun{
			steadyDefault:   b.steadyPython(rate, callCase{with(defaultBatchWait), "logbraid"}),
			steadyLongWait:  b.steadyPython(rate, callCase{with(longBatchWait), "logbraid"}),
			steadyFile:      b.steadyPython(rate, callCase{python, "file"}),
			steadyPerRecord: b.steadyPython(rate, callCase{python, "queue"}),
		},
		limit: 2.4,
	}
	if release == "" {
		return row, nil
	}
	released, err := pythonWith(filepath.Join(release, "src"), filepath.Join(release, "logbraid"))
	row.released = b.steadyPython(rate, callCase{append([]string{"env", defaultBatchWait}, released...), "logbraid"})
	return row, err
}

// steadyFigures are the figures of a row, for each round.
type steadyFigures struct {
	cpu, written steadySamples
	releasedCPU  []float64
}

// measure runs the row's systems in turns.
func (row steadyRow) measure(ctx context.Context, b *Bench) (m steadyFigures, err error) {
	for round := range b.Rounds {
		once := func(system string, run steadyRun) (steadyCost, error) {
			name := row.name + ", " + system
			c, err := run(ctx)
			if err != nil {
				return c, fmt.Errorf("%s: %w", name, err)
			}
			fmt.Fprintf(b.Progress, "round %d %-50s %7.2f CPU ms/s %8.1f kB/s\n", round+1, name, c.cpuMillis, c.kilobytes)
			return c, nil
		}
		for column, run := range row.runs {
			c, err := once(steadyHeadings[column], run)
			if err != nil {
				return m, err
			}
			m.cpu[column] = append(m.cpu[column], c.cpuMillis)
			m.written[column] = append(m.written[column], c.kilobytes)
		}
		if row.released != nil {
			c, err := once(theRelease, row.released)
			if err != nil {
				return m, err
			}
			m.releasedCPU = append(m.releasedCPU, c.cpuMillis)
		}
	}
	return m, nil
}

// steadySamples holds a figure for each column and round.
type steadySamples [steadyColumns][]float64

// result returns the medians as a row of the table.
func (s steadySamples) result(what string) Result {
	r := Result{What: what, Got: median(s[steadyDefault])}
	var others []string
	for column, heading := range steadyHeadings {
		value := median(s[column])
		r.BySize = append(r.BySize, SizedFigure{heading, value})
		if column != steadyDefault {
			others = append(others, heading+": "+formatNumber(value))
		}
	}
	r.Detail = strings.Join(others, "; ")
	return r
}

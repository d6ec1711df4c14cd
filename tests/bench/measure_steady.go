package main

import (
	"context"
	"fmt"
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

	// The target: with the long wait, logbraid takes at most limit times the CPU time of the column peer.
	peer  int
	limit float64
}

// steady measures everyday rates, at which wake-ups, messages and commits cost more than the log calls.
func steady(ctx context.Context, b *Bench) ([]Result, error) {
	python, err := steadyPythonRow(ctx, b, 1000)
	if err != nil {
		return nil, err
	}
	rows := []steadyRow{
		steadyGoRow(b, 0, noLimit),
		steadyGoRow(b, 10, noLimit),
		steadyGoRow(b, 100, 2.5),
		steadyGoRow(b, 1000, 1.5),
		python,
	}
	var cpuResults, writtenResults []Result
	for _, row := range rows {
		cpu, written, err := row.measure(ctx, b)
		if err != nil {
			return nil, err
		}
		cpuResults = append(cpuResults, cpu.result(row.name+": CPU ms/s"))
		if row.limit != noLimit {
			pair := Pair{steadyHeadings[row.peer], median(cpu[steadyLongWait]), median(cpu[row.peer]), "ms/s"}
			cpuResults = append(cpuResults, compareCosts(row.name+": CPU time with 100 ms", pair, row.limit).terminalOnly())
		}
		writtenResults = append(writtenResults, written.result(row.name+": kB/s written"))
	}
	return append(cpuResults, writtenResults...), nil
}

func steadyGoName(b *Bench, rate int) string {
	return fmt.Sprintf("Go, %d × %s records/s", b.Load.Workers, formatCount(rate))
}

func steadyGoRow(b *Bench, rate int, limit float64) steadyRow {
	logrusPerRecord := func(_ context.Context, r *Round) (string, error) { return runPerRecordWith(r, withLogrus) }
	return steadyRow{
		name: steadyGoName(b, rate),
		runs: [...]steadyRun{
			steadyDefault:   b.steadyGo(rate, logbraid(setup{Env: []string{withLogrus, defaultBatchWait}})),
			steadyLongWait:  b.steadyGo(rate, logbraid(setup{Env: []string{withLogrus, longBatchWait}})),
			steadyFile:      b.steadyGo(rate, runAppend(withLogrus)),
			steadyPerRecord: b.steadyGo(rate, logrusPerRecord),
		},
		peer:  steadyFile,
		limit: limit,
	}
}

func steadyPythonRow(ctx context.Context, b *Bench, rate int) (steadyRow, error) {
	program, err := b.command(ctx, "logbraid")
	if err != nil {
		return steadyRow{}, err
	}
	python, err := pythonWith("../..", program)
	if err != nil {
		return steadyRow{}, err
	}
	with := func(variable string) []string { return append([]string{"env", variable}, python...) }
	return steadyRow{
		name: fmt.Sprintf("Python, 1 × %s records/s", formatCount(rate)),
		runs: [...]steadyRun{
			steadyDefault:   b.steadyPython(rate, callCase{with(defaultBatchWait), "logbraid"}),
			steadyLongWait:  b.steadyPython(rate, callCase{with(longBatchWait), "logbraid"}),
			steadyFile:      b.steadyPython(rate, callCase{python, "file"}),
			steadyPerRecord: b.steadyPython(rate, callCase{python, "queue"}),
		},
		peer:  steadyPerRecord,
		limit: 1,
	}, nil
}

// measure runs the row's systems in turns.
func (row steadyRow) measure(ctx context.Context, b *Bench) (cpu, written steadySamples, err error) {
	for round := range b.Rounds {
		for column, run := range row.runs {
			name := row.name + ", " + steadyHeadings[column]
			c, err := run(ctx)
			if err != nil {
				return cpu, written, fmt.Errorf("%s: %w", name, err)
			}
			fmt.Fprintf(b.Progress, "round %d %-50s %7.2f CPU ms/s %8.1f kB/s\n", round+1, name, c.cpuMillis, c.kilobytes)
			cpu[column] = append(cpu[column], c.cpuMillis)
			written[column] = append(written[column], c.kilobytes)
		}
	}
	return cpu, written, nil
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

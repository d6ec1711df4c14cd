package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
)

// A Bar is one figure that logbraid is held to. The project's own bars say how far ahead it wants to be.
type Bar struct {
	What   string
	Got    float64
	Limit  float64
	AtMost bool   // Limit is the most, not the least
	Detail string // the figures behind Got
}

// Held reports whether the bar is reached.
func (b Bar) Held() bool {
	if b.AtMost {
		return b.Got <= b.Limit
	}
	return b.Got >= b.Limit
}

// A Measure is a figure that is not a race of contestants over the same load.
type Measure struct {
	Name, About string
	Run         func(ctx context.Context, b *Bench) ([]Bar, error)
}

func measures() []Measure {
	return []Measure{
		{"calls", "the cost of a log call, beside zerolog's, slog's and logrus's own", callCosts},
		{"goroutines", "how long a log call takes when eight goroutines do nothing but log", goroutines},
		{"latency", "from the log call to the line in the file, at 100 records/s", latency},
		{"pace", "CPU of all processes at 1,000 records/s", paced},
		{"readers", "what the open status page and \"collector logs -f\" cost the writer", readers},
		{"search", "\"collector logs\" beside grep, zcat and tail, on 5 GB", search},
		{"outage", "what it costs the writer that an otlp handler catches up", outage},
		{"files", "300 active files and 3", files},
		{"fleet", "200 workers at 500 records/s each, beside -release", fleetLoad},
		{"wrapped", "programs under embedded: the Python module, plain lines, memory of the relay", wrapped},
		{"idle", "1,000 idle workers, beside -release", idle},
		{"query", "a group-by beside DuckDB, on 500 MB and 5 GB", groupBy},
		{"release", "throughput and call costs beside those of -release", againstRelease},
	}
}

// pick returns the elements whose names stand in list, which separates them by commas; "all" is all, "none" or "" none.
func pick[E any](list string, all []E, name func(E) string) ([]E, error) {
	switch list {
	case "all":
		return all, nil
	case "", "none":
		return nil, nil
	}
	var some []E
	for want := range strings.SplitSeq(list, ",") {
		at := slices.IndexFunc(all, func(e E) bool { return name(e) == want })
		if at < 0 {
			return nil, fmt.Errorf("nothing is called %q; -list shows the names", want)
		}
		some = append(some, all[at])
	}
	return some, nil
}

// bars are those that compare the contestants of the table.
func (t *Table) bars() []Bar {
	var bars []Bar
	add := func(what, ours, rival string, limit float64) {
		a, b := t.row(ours), t.row(rival)
		if a == nil || b == nil {
			return
		}
		bars = append(bars, Bar{What: what, Got: ratio(a.figures, b.figures), Limit: limit,
			Detail: fmt.Sprintf("%s/s against %s/s", thousands(a.Rate), thousands(b.Rate))})
	}
	add("against the Python design", reference, "python-queue", 50)
	add("slog with the default handlers, against the Python design", "logbraid-default", "python-queue", 28)
	add("against rsyslog tuned", reference, "rsyslog-tuned", 2.5)
	add("against four zerolog processes appending to one file", reference, "zerolog-append", 2.3)
	add("against one record per NATS message", reference, "nats-per-record", 2.2)
	add("FSYNC=always against FSYNC=1s", "logbraid-fsync-always", reference, 0.75)
	add("stream delivery against direct", "logbraid-stream", reference, 0.6)
	add("routed into three files and a text file, against one JSON file", "logbraid-routed", reference, 0.5)
	if r := t.row(reference); r != nil {
		bars = append(bars, Bar{What: "memory of the saturated master, MB", Got: r.memory(), Limit: 120, AtMost: true, Detail: "largest resident size"})
	}
	return bars
}

func (t *Table) row(name string) *Row {
	for i := range t.Rows {
		if t.Rows[i].Name == name {
			return &t.Rows[i]
		}
	}
	return nil
}

// ratio is the median of the rounds' own ratios, a's rate over b's: the two figures of a round are taken minutes apart at most.
func ratio(a, b []Figure) float64 {
	var ratios []float64
	for n := range min(len(a), len(b)) {
		ratios = append(ratios, a[n].rate()/b[n].rate())
	}
	return median(ratios)
}

// writeBars writes the bars as a table.
func writeBars(w io.Writer, bars []Bar) {
	if len(bars) == 0 {
		return
	}
	fmt.Fprint(w, "\n| measure | bar | measured | held | figures |\n|---|---|---:|---|---|\n")
	for _, b := range bars {
		way, held := "at least", "yes"
		if b.AtMost {
			way = "at most"
		}
		if !b.Held() {
			held = "**no**"
		}
		fmt.Fprintf(w, "| %s | %s %g | %.3g | %s | %s |\n", b.What, way, b.Limit, b.Got, held, b.Detail)
	}
}

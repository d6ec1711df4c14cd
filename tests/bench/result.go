package main

import (
	"fmt"
	"io"
	"math"
	"strconv"
)

// A Result is one measured figure, with the project's target for it.
type Result struct {
	What   string
	Got    float64
	Limit  float64 // 0 without AtMost: none
	AtMost bool    // Limit is the most, not the least
	Detail string  // the figures behind Got, unless Pair has them
	Pair

	BySize []SizedFigure // if set, the page shows these instead of Got, a column for each

	TerminalOnly bool // the page has the figure in another row, or does not need it
}

// terminalOnly returns the result, marked for the terminal alone.
func (b Result) terminalOnly() Result {
	b.TerminalOnly = true
	return b
}

// A SizedFigure is a figure for one size of the input, or for one of several systems.
type SizedFigure struct {
	Size  string // the heading of its column
	Value float64
}

// A Pair is logbraid's figure beside a peer's.
type Pair struct {
	Peer         string // "": there is none
	Ours, Theirs float64
	Unit         string
}

// compareCosts returns the result for the ratio of two costs.
func compareCosts(what string, p Pair, limit float64) Result {
	return Result{What: what, Got: p.Ours / p.Theirs, Limit: limit, AtMost: true, Pair: p}
}

// noLimit is the limit of a cost that is only shown.
var noLimit = math.Inf(1)

// MeetsTarget reports whether the figure is within its limit.
func (b Result) MeetsTarget() bool {
	if b.AtMost {
		return b.Got <= b.Limit
	}
	return b.Got >= b.Limit
}

// cells returns the columns logbraid, peer and better.
func (b Result) cells() string {
	if b.Peer == "" {
		return fmt.Sprintf("%s (%s) | |", formatNumber(b.Got), b.Detail)
	}
	lead := b.Got
	if b.AtMost {
		lead = 1 / lead
	}
	return fmt.Sprintf("%s %s | %s: %s %[2]s | %[5]s", formatNumber(b.Ours), b.Unit, b.Peer, formatNumber(b.Theirs), winner(lead, b.Peer))
}

// noise is the largest ratio that is not reported as a difference: medians vary between runs on a virtual machine.
const noise = 1.15

// winner names the winner, given how many times as good logbraid is.
func winner(lead float64, peer string) string {
	switch {
	case lead > noise:
		return fmt.Sprintf("logbraid, %s times", formatFactor(lead))
	case lead < 1/noise:
		return fmt.Sprintf("%s, %s times", peer, formatFactor(1/lead))
	}
	return "within noise"
}

func formatFactor(v float64) string {
	if v < 10 {
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.0f", v)
}

// formatNumber gives three significant digits, without an exponent.
func formatNumber(v float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.3g", v), 64) // it is a number
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// formatCount separates thousands with commas. n must not be negative.
func formatCount(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", formatCount(n/1000), n%1000)
}

// writeResults writes the results as a table, with their targets.
func writeResults(w io.Writer, results []Result) {
	if len(results) == 0 {
		return
	}
	fmt.Fprint(w, "\n| measure | logbraid | peer | better | measured | target | held |\n|---|---:|---|---|---:|---|---|\n")
	for _, b := range results {
		target, met := fmt.Sprintf("at least %.3g", b.Limit), "yes"
		if b.AtMost {
			target = fmt.Sprintf("at most %.3g", b.Limit)
		}
		if !b.MeetsTarget() {
			met = "**no**"
		}
		if b.Limit == noLimit || b.Limit == 0 && !b.AtMost {
			target, met = "", ""
		}
		fmt.Fprintf(w, "| %s | %s | %s | %s | %s |\n", b.What, b.cells(), formatNumber(b.Got), target, met)
	}
}

// compareRates returns the result for the ratio of two throughputs.
func compareRates(what string, ours, theirs *Row, peer string, limit float64) Result {
	return Result{What: what, Got: ratio(ours.samples, theirs.samples), Limit: limit, Pair: Pair{peer, ours.Rate / 1e3, theirs.Rate / 1e3, "k/s"}}
}

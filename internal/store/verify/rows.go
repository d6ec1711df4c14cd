package verify

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/record"
)

// Rows are the runs of a report, ordered by app, worker and ID. Each is computed when it is needed, since a million do not fit
// in memory. The zero value has none. Rows are not safe for concurrent use.
type Rows struct {
	checker  *runChecker
	all      []runNumber
	suspects []runNumber     // those that may have a finding
	verdict  verdict.Verdict // of the report
}

// Len returns the number of runs.
func (r Rows) Len() int { return len(r.all) }

// All returns every run.
func (r Rows) All() iter.Seq[RunReport] { return r.sorted(r.all) }

// MarshalJSON encodes all rows at once. For a large log, encode those of All one by one.
func (r Rows) MarshalJSON() ([]byte, error) {
	return json.Marshal(slices.AppendSeq([]RunReport{}, r.All()))
}

func (r Rows) withFindings() iter.Seq[RunReport] {
	return r.sorted(slices.DeleteFunc(slices.Clone(r.suspects), func(n runNumber) bool { return len(r.row(n).Findings) == 0 }))
}

func (r Rows) sorted(runs []runNumber) iter.Seq[RunReport] {
	slices.SortFunc(runs, func(m, n runNumber) int {
		a, b := r.checker.runs.names.name(m), r.checker.runs.names.name(n)
		return cmp.Or(strings.Compare(a.App, b.App), strings.Compare(a.Worker, b.Worker), strings.Compare(a.Run, b.Run))
	})
	return func(yield func(RunReport) bool) {
		for _, n := range runs {
			if !yield(r.row(n)) {
				return
			}
		}
	}
}

func (r Rows) row(n runNumber) RunReport {
	run := r.checker.check(n)
	listAll := r.verdict.Accepted == nil && !r.verdict.Complete()
	for _, f := range [...]verdict.Finding{run.holes, run.extraDrops} {
		// Gaps are accepted as a total, so list each run's as long as the total counts.
		if f.Count > 0 && (listAll || r.verdict.Count(f.Cause) > 0) {
			run.Findings = append(run.Findings, f)
		}
	}
	return run.RunReport
}

// A runChecker compares the lines of a run with the journals.
type runChecker struct {
	*verifier
	dirs    []*directory
	covered coverage
	listed  []bool // by run: whether a journal has it
}

// newRunChecker adds the runs that only the journals know to the table.
func (v *verifier) newRunChecker(dirs []*directory, covered coverage) *runChecker {
	c := &runChecker{verifier: v, dirs: dirs, covered: covered, listed: make([]bool, v.runs.names.len())}
	for _, d := range dirs {
		for id := range d.allRuns() {
			if n, found := v.runs.names.find(id); found {
				c.listed[n] = true
				continue
			}
			app, worker, _ := strings.Cut(summarizeRun(dirs, id).Name, "/")
			v.runs.numberOf(record.Identity{App: app, Worker: worker, Run: id})
			c.listed = append(c.listed, true)
		}
	}
	return c
}

// A checkedRun is a run's row, and what else it contributes to the verdict.
type checkedRun struct {
	RunReport
	summary  verdict.RunSummary // zero unless a journal has the run
	gapCount uint64

	// What the files lack beyond what the journals explain. These are not among Findings.
	holes, extraDrops verdict.Finding
}

// check changes nothing, so it can be repeated.
func (c *runChecker) check(n runNumber) checkedRun {
	state := c.runs.state(n)
	var a verdict.RunSummary
	if c.listed[n] {
		a = summarizeRun(c.dirs, state.Run)
	}
	state.committedSeq = a.LastSeq
	row := state.report(Options{Partial: c.covered == coverSuffix, Filtered: c.covered == coverOrderOnly}, c.sources)
	holes := verdict.Finding{Cause: verdict.Lost, Count: row.Lost}
	if c.listed[n] {
		holes.Cause = verdict.Removed
		a, holes.Count = attributeMissing(a, &row, c.covered, c.Partial)
		if a.UnclosedCause != "" {
			a.Name = row.App + "/" + row.Worker // the subject may spell them differently
			if slices.ContainsFunc(c.dirs, func(d *directory) bool { return slices.Contains(d.orphanRuns, row.Run) }) {
				a.Name += ": a process outlived its job; the next start after its exit settles this"
			}
		}
		row.Findings = a.Findings()
	}
	if count := c.acceptance.unaccepted(verdict.Corrupt, row.Run, row.Duplicates+row.OutOfOrder); count > 0 {
		row.Findings = append(row.Findings, verdict.Finding{Cause: verdict.Corrupt, Count: count})
	}
	return checkedRun{
		RunReport:  row,
		summary:    a,
		gapCount:   state.gapCount,
		holes:      holes,
		extraDrops: verdict.Finding{Cause: verdict.Dropped, Count: verdict.SubSat(row.Dropped, a.Dropped)},
	}
}

func (r *checkedRun) isSuspect() bool {
	return len(r.Findings) > 0 || max(r.holes.Count, r.extraDrops.Count, r.Duplicates, r.OutOfOrder) > 0
}

// Package verdict decides whether a log is complete. Code that detects missing records reports a [Finding]; only [Of] turns
// findings into a verdict, with its state, text and exit code. The package imports no other logbraid package, so the
// collector, verify and every front end can use it.
//
//	verdict.go  the Verdict type and Of
//	finding.go  findings and their causes
//	losses.go   the loss counters of a run
//	run.go      the findings of a run, and the combined verdict of several logs
//	ranges.go   ranges of the seqs that a log has skipped
//	history.go  findings that are not in the run table; findings that a person has accepted
//	dates.go    when the parts of a recurring finding were found
//	part.go     which part of a cluster's log a directory holds, and the logs that it has replaced
//
// The verdict covers only the retained log. A finding is settled, and no longer counts, once retention has removed the
// records of its time or a person has accepted it.
package verdict

import (
	"cmp"
	"math"
	"slices"
)

// A State is the answer to "does the log hold every record?".
type State string

// The states.
const (
	Complete   State = "complete"
	Incomplete State = "incomplete" // records are missing
	Unknown    State = "unknown"    // records may be missing
)

// A Verdict describes how complete a log is. The zero value proves nothing and is treated as Unknown.
type Verdict struct {
	State    State     `json:"state"`
	Missing  uint64    `json:"missing"`            // records that are known to be missing; there may be more
	Findings []Finding `json:"findings,omitempty"` // one for each cause, the certain ones first
	// Accepted holds the findings in the retained log that do not count because a person has accepted them. It is nil if
	// there are none.
	Accepted *Acceptance `json:"accepted,omitempty"`
}

// Of returns the verdict for the findings. Findings with a count of 0 are ignored. Findings with the same cause are summed
// and keep the first non-empty detail.
func Of(findings ...Finding) Verdict {
	v := Verdict{State: Complete}
	for _, f := range findings {
		if f.Count == 0 {
			continue
		}
		if i := slices.IndexFunc(v.Findings, func(old Finding) bool { return old.Cause == f.Cause }); i < 0 {
			v.Findings = append(v.Findings, f)
		} else {
			old := &v.Findings[i]
			old.Count = addSat(old.Count, f.Count)
			old.Detail = cmp.Or(old.Detail, f.Detail)
		}
		m, _ := f.Cause.info()
		if v.State != Incomplete {
			v.State = m.state
		}
		if m.countsAsMissing {
			v.Missing = addSat(v.Missing, f.Count)
		}
	}
	slices.SortStableFunc(v.Findings, func(a, b Finding) int {
		_, i := a.Cause.info()
		_, j := b.Cause.info()
		return cmp.Compare(i, j)
	})
	return v
}

// addSat returns a + b, saturating at the maximum: a forged header can claim enough losses to overflow a uint64.
func addSat(a, b uint64) uint64 { return a + min(b, math.MaxUint64-a) }

// With returns a copy of v with the findings added.
func (v Verdict) With(findings ...Finding) Verdict {
	if v.State == "" {
		v.Findings = []Finding{{Unproven, 1, "no verdict was reported"}}
	}
	with := Of(slices.Concat(v.Findings, findings)...)
	with.Accepted = v.Accepted
	return with
}

// Without returns the verdict without some causes, for a caller that has better evidence about them.
func (v Verdict) Without(causes ...Cause) Verdict {
	v.Findings = slices.DeleteFunc(v.With().Findings, func(f Finding) bool { return slices.Contains(causes, f.Cause) })
	v.State = Complete
	return v.With()
}

// Count returns the count of a cause, 0 if there is no such finding.
func (v Verdict) Count(cause Cause) uint64 {
	for _, f := range v.Findings {
		if f.Cause == cause {
			return f.Count
		}
	}
	return 0
}

// Complete reports whether no record is or may be missing, apart from accepted findings.
func (v Verdict) Complete() bool { return v.State == Complete }

// ExitCode returns 0 for a complete log, and 3 if records are or may be missing.
func (v Verdict) ExitCode() int {
	if v.Complete() {
		return 0
	}
	return 3
}

// String formats the verdict as one line that is safe to print on a terminal: "complete", or "incomplete: 12 records lost;
// ...".
func (v Verdict) String() string {
	v = v.With()
	switch {
	case v.Complete() && v.Accepted != nil:
		return string(Complete) + ", except as " + v.Accepted.String()
	case v.Complete():
		return string(Complete)
	case v.Accepted != nil:
		return string(v.State) + ": " + Describe(v.Findings) + "; besides what was " + v.Accepted.String()
	}
	return string(v.State) + ": " + Describe(v.Findings)
}

// Package verdict decides whether a log is complete . Whoever knows of missing records states a [Finding];
// [Of] alone turns findings into a state, a sentence and an exit code. It imports nothing of logbraid, so the
// collector, verify and every front end can use it.
//
//	finding.go  the causes
//	run.go      what counts against a run, and the verdict over several logs
//	history.go  what belongs to no run
//	accept.go   findings that a person has accepted
//
// The verdict covers the retained log: a finding is settled when the records of its time have expired, or when it is accepted.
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

// A Verdict says what a log holds. The zero value proves nothing, and counts as unknown.
type Verdict struct {
	State    State     `json:"state"`
	Missing  uint64    `json:"missing"`            // records that are known to be missing; there may be more
	Findings []Finding `json:"findings,omitempty"` // one for each cause, the certain ones first
	// Accepted holds findings of the retained log that do not count because a person has accepted them; nil: there are none.
	Accepted *Acceptance `json:"accepted,omitempty"`
}

// Of gives the verdict. Findings with a count of 0 are ignored. Those of one cause are added up, and keep the first detail.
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
			old.Count, old.Detail = add(old.Count, f.Count), cmp.Or(old.Detail, f.Detail)
		}
		m, _ := f.Cause.meaning()
		if v.State != Incomplete {
			v.State = m.state
		}
		if m.missing {
			v.Missing = add(v.Missing, f.Count)
		}
	}
	slices.SortStableFunc(v.Findings, func(a, b Finding) int {
		_, i := a.Cause.meaning()
		_, j := b.Cause.meaning()
		return cmp.Compare(i, j)
	})
	return v
}

// add saturates: a forged header can claim more losses than a number holds.
func add(a, b uint64) uint64 { return a + min(b, math.MaxUint64-a) }

// With returns the verdict with more findings.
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
	v.State, v.Findings = Complete, slices.DeleteFunc(v.With().Findings, func(f Finding) bool { return slices.Contains(causes, f.Cause) })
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

// Complete reports whether no record is or may be missing, but for what was accepted.
func (v Verdict) Complete() bool { return v.State == Complete }

// ExitCode is 0 for a complete log, and 3 when records are or may be missing.
func (v Verdict) ExitCode() int {
	if v.Complete() {
		return 0
	}
	return 3
}

// String is one line that is safe on a terminal: "complete", or "incomplete: 12 records lost; ...".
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

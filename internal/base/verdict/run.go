package verdict

import (
	"cmp"
	"math"
	"slices"
)

// RunCounts holds one log's counts and state for a run.
type RunCounts struct {
	Run, Name string // Name is for display; "" if the run is known only from lines in the log files

	LastSeq uint64
	Losses
	// SkippedRanges holds the seq ranges of the latest unseen records, in a log of a failover pair.
	SkippedRanges SeqRanges

	Ended, Vanished bool
	Active          bool // a running collector is receiving the run
	SplitAcrossLogs bool // other logs have received part of the records, so a run can move between logs
	Settled         Settled
}

// Settled holds the amounts that no longer count against a run, because a person has accepted them or they are older than
// the retained log.
type Settled struct {
	Lost    uint64 `json:"lost,omitempty"`
	Dropped uint64 `json:"dropped,omitempty"` // net of Losses.Excess
	Unseen  uint64 `json:"unseen,omitempty"`
	End     bool   `json:"end,omitempty"` // the run's missing close is settled; reset when the run sends again
}

// FullSettlement returns the Settled value that would settle all of the current findings.
func (c RunCounts) FullSettlement() Settled {
	return Settled{Lost: c.Lost, Dropped: c.NetDropped(), Unseen: c.Unseen, End: !c.Ended && !c.Active}
}

// A RunSummary is the combined state of a run across all logs.
type RunSummary struct {
	Name                           string
	LastSeq, Dropped, Lost, Unseen uint64
	Active                         bool
	// UnclosedCause is the reason why the run's last records may be missing. It is "" if they cannot be, or if that is settled.
	UnclosedCause Cause

	unsettled Settled // upper bounds for the counts of the findings
}

// SummarizeRun combines the logs' counts of one run. Records that one log has not seen do not count if another log has them.
// It sorts counts in place.
func SummarizeRun(counts ...RunCounts) (a RunSummary) {
	slices.SortFunc(counts, func(a, b RunCounts) int {
		return cmp.Or(
			cmp.Compare(a.Unseen+a.LostEarly, b.Unseen+b.LostEarly),
			cmp.Compare(a.Unseen, b.Unseen),
			cmp.Compare(b.LastSeq, a.LastSeq),
			cmp.Compare(a.Lost, b.Lost),
		)
	})
	var ended, shared, early bool
	var seen, lost uint64 // summed over all logs
	for _, s := range counts {
		// Copies of a log, and consecutive logs, each cover the run from some seq onward.
		if s.LastSeq > a.LastSeq {
			a.Unseen += SubSat(s.Unseen, a.LastSeq)
			a.Lost += SubSat(s.Lost, min(s.LostEarly, a.LastSeq))
			a.LastSeq = s.LastSeq
		}
		all := s.FullSettlement()
		u := &a.unsettled
		a.Name = cmp.Or(a.Name, s.Name)
		a.Dropped = max(a.Dropped, all.Dropped)
		seen = seen + SubSat(s.LastSeq+s.Excess, s.Dropped+s.Unseen)
		lost += s.Lost
		ended = ended || s.Ended
		shared = shared || s.SplitAcrossLogs
		early = early || s.LostEarly > 0
		a.Active = a.Active || s.Active
		u.Lost = addSat(u.Lost, SubSat(s.Lost, s.Settled.Lost))
		u.Unseen = addSat(u.Unseen, SubSat(s.Unseen, s.Settled.Unseen))
		u.Dropped = max(u.Dropped, SubSat(all.Dropped, s.Settled.Dropped))
	}
	if shared && !early && len(counts) > 1 {
		a.Lost = lost
		a.Unseen = SubSat(a.LastSeq, a.Dropped+seen)
	}
	a.Unseen = max(a.Unseen, SubSat(countSkippedByAll(counts, a.LastSeq), a.Dropped))
	// The journal of a frozen collector still lists a run as active after its partner has found the worker gone.
	if slices.ContainsFunc(counts, func(s RunCounts) bool { return s.SkippedRanges != "" && s.Vanished && s.LastSeq == a.LastSeq }) {
		a.Active = slices.ContainsFunc(counts, func(s RunCounts) bool { return s.Active && s.LastSeq == a.LastSeq })
	}
	switch {
	case ended || a.Name == "": // a rebuilt journal does not record which runs have ended
		a.Active = false
	case a.Active, slices.ContainsFunc(counts, func(s RunCounts) bool { return s.LastSeq == a.LastSeq && s.Settled.End }):
	case slices.ContainsFunc(counts, func(s RunCounts) bool { return s.Vanished && !s.Settled.End }):
		a.UnclosedCause = Vanished
	default:
		a.UnclosedCause = Unfinished
	}
	return a
}

// Findings returns the unsettled findings of the run, or nil if there are none.
func (s RunSummary) Findings() (findings []Finding) {
	for _, f := range [...]Finding{
		{Cause: Lost, Count: min(s.Lost, s.unsettled.Lost)},
		{Cause: Dropped, Count: min(s.Dropped, s.unsettled.Dropped)},
		{Cause: Unseen, Count: min(s.Unseen, s.unsettled.Unseen)},
		{Cause: s.UnclosedCause, Count: 1, Detail: s.Name},
	} {
		if f.Count > 0 && f.Cause != "" {
			findings = append(findings, f)
		}
	}
	return findings
}

// SummarizeRuns calls SummarizeRun for each run.
func SummarizeRuns(counts []RunCounts) map[string]RunSummary {
	byRun := make(map[string][]RunCounts, len(counts))
	for _, s := range counts {
		byRun[s.Run] = append(byRun[s.Run], s)
	}
	summaries := make(map[string]RunSummary, len(byRun))
	for run, counts := range byRun {
		summaries[run] = SummarizeRun(counts...)
	}
	return summaries
}

// A LogSummary is one log's verdict and the runs that it is based on. Runs may be a subset of them.
type LogSummary struct {
	Verdict Verdict
	Runs    []RunCounts
	Parts   []Part // of its directories
}

// Merge returns the combined verdict of several logs. It never adds a finding, and it removes the findings of one log that
// another log explains.
func Merge(logs ...LogSummary) Verdict {
	var all []RunCounts
	var parts []Part
	var sum, rest []Finding
	var accepted *Acceptance
	for _, l := range logs {
		v := l.Verdict.With()
		explainable := verdictOfRuns(l.Runs).With(ReplacedFinding(l.Parts))
		for _, f := range v.Findings {
			sum = append(sum, f)
			f.Count = SubSat(f.Count, explainable.Count(f.Cause))
			rest = append(rest, f)
		}
		all = append(all, l.Runs...)
		parts = append(parts, l.Parts...)
		accepted = accepted.Merge(v.Accepted)
	}
	joined := verdictOfRuns(all).With(ReplacedFinding(parts)).With(rest...)
	findings := Of(sum...).Findings
	for i, f := range findings {
		findings[i].Count = min(f.Count, joined.Count(f.Cause))
		if j := slices.IndexFunc(joined.Findings, func(g Finding) bool { return g.Cause == f.Cause }); j >= 0 {
			findings[i].Detail = cmp.Or(joined.Findings[j].Detail, f.Detail)
		}
	}
	v := Of(findings...)
	v.Accepted = accepted
	return v
}

func verdictOfRuns(counts []RunCounts) Verdict {
	var findings []Finding
	for _, a := range SummarizeRuns(counts) {
		findings = append(findings, a.Findings()...)
	}
	return OfUnordered(findings)
}

// OfUnordered is like Of for findings in arbitrary order. It first sorts them in place, so that the detail it keeps is
// deterministic.
func OfUnordered(findings []Finding) Verdict {
	slices.SortFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Detail, b.Detail) })
	return Of(findings...)
}

// SubSat returns a - b, or 0 if b is greater.
func SubSat(a, b uint64) uint64 { return a - min(a, b) }

// countSkippedByAll counts the seqs up to last that every log has either skipped or not reached. Counts alone cannot reveal them
// when logs overlap: a record in two logs would cancel out a record in none.
func countSkippedByAll(counts []RunCounts, last uint64) (n uint64) {
	if !slices.ContainsFunc(counts, func(s RunCounts) bool { return s.SkippedRanges != "" }) {
		return 0
	}
	type edge struct {
		after uint64 // the number of logs that lack the records changes after this seq
		delta int
	}
	edges := []edge{{after: math.MaxUint64}}
	for _, s := range counts {
		for first, last := range s.SkippedRanges.All {
			edges = append(edges, edge{first - 1, 1}, edge{last, -1})
		}
		edges = append(edges, edge{s.LastSeq, 1})
	}
	slices.SortFunc(edges, func(a, b edge) int { return cmp.Compare(a.after, b.after) })
	lacking := 0
	for i, e := range edges[:len(edges)-1] {
		lacking += e.delta
		if lacking >= len(counts) {
			n += SubSat(min(edges[i+1].after, last), e.after)
		}
	}
	return n
}

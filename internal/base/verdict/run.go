package verdict

import (
	"cmp"
	"slices"
)

// A Share is one log's account of a run.
type Share struct {
	Run, Name string // Name is for people; "" if the run is known from the lines in the files alone

	// Of the seqs up to Last, so many were dropped, lost or never seen here. Excess were written although dropped.
	Last, Dropped, Lost, Unseen, Excess uint64
	// Early are those of the lost that are the run's first. An earlier log may have them after all.
	Early uint64
	// Skipped says where the latest unseen records are, in a log of a failover pair.
	Skipped Spans

	Ended, Vanished bool
	Active          bool // a running collector hears it
	Shared          bool // collectors take turns with the runs
	Settled         Settled
}

// Settled is what no longer counts against a run: a person has accepted it, or it is older than the retained log.
type Settled struct {
	Lost    uint64 `json:"lost,omitempty"`
	Dropped uint64 `json:"dropped,omitempty"` // less the excess
	Unseen  uint64 `json:"unseen,omitempty"`
	End     bool   `json:"end,omitempty"` // that the run has not closed; this ends when it is heard again
}

// All returns what settles everything that the share lacks now.
func (s Share) All() Settled {
	return Settled{Lost: s.Lost, Dropped: less(s.Dropped, s.Excess), Unseen: s.Unseen, End: !s.Ended && !s.Active}
}

// An Account is what all logs together say about a run.
type Account struct {
	Name                        string
	Last, Dropped, Lost, Unseen uint64
	Active                      bool
	// Open is why the run's last records may be missing; "" if they are not, or that is settled.
	Open Cause

	unsettled Settled // the most that counts
}

// Join balances the shares of one run against each other: what one log has not seen, another may have. It sorts them.
func Join(shares ...Share) (a Account) {
	slices.SortFunc(shares, func(a, b Share) int {
		return cmp.Or(cmp.Compare(a.Unseen+a.Early, b.Unseen+b.Early), cmp.Compare(a.Unseen, b.Unseen), cmp.Compare(b.Last, a.Last), cmp.Compare(a.Lost, b.Lost))
	})
	var ended, shared, early bool
	var seen, lost uint64 // by all together
	for _, s := range shares {
		// Copies of a log, and logs that follow each other, have each run from some seq on.
		if s.Last > a.Last {
			a.Unseen, a.Lost, a.Last = a.Unseen+less(s.Unseen, a.Last), a.Lost+less(s.Lost, min(s.Early, a.Last)), s.Last
		}
		all, u := s.All(), &a.unsettled
		a.Name, a.Dropped = cmp.Or(a.Name, s.Name), max(a.Dropped, all.Dropped)
		seen, lost = seen+less(s.Last+s.Excess, s.Dropped+s.Unseen), lost+s.Lost
		ended, shared, early, a.Active = ended || s.Ended, shared || s.Shared, early || s.Early > 0, a.Active || s.Active
		u.Lost, u.Unseen = add(u.Lost, less(s.Lost, s.Settled.Lost)), add(u.Unseen, less(s.Unseen, s.Settled.Unseen))
		u.Dropped = max(u.Dropped, less(all.Dropped, s.Settled.Dropped))
	}
	if shared && !early && len(shares) > 1 {
		a.Lost, a.Unseen = lost, less(a.Last, a.Dropped+seen)
	}
	a.Unseen = max(a.Unseen, less(skippedByAll(shares, a.Last), a.Dropped))
	// The journal of a frozen collector still lists a run as active after its partner has found the worker gone.
	if slices.ContainsFunc(shares, func(s Share) bool { return s.Skipped != "" && s.Vanished && s.Last == a.Last }) {
		a.Active = slices.ContainsFunc(shares, func(s Share) bool { return s.Active && s.Last == a.Last })
	}
	switch {
	case ended || a.Name == "": // a rebuilt journal does not know which runs have ended
		a.Active = false
	case a.Active, slices.ContainsFunc(shares, func(s Share) bool { return s.Last == a.Last && s.Settled.End }):
	case slices.ContainsFunc(shares, func(s Share) bool { return s.Vanished && !s.Settled.End }):
		a.Open = Vanished
	default:
		a.Open = Unfinished
	}
	return a
}

// Findings returns what counts against the run; nil if nothing does.
func (a Account) Findings() (findings []Finding) {
	for _, f := range [...]Finding{
		{Cause: Lost, Count: min(a.Lost, a.unsettled.Lost)},
		{Cause: Dropped, Count: min(a.Dropped, a.unsettled.Dropped)},
		{Cause: Unseen, Count: min(a.Unseen, a.unsettled.Unseen)},
		{Cause: a.Open, Count: 1, Detail: a.Name},
	} {
		if f.Count > 0 && f.Cause != "" {
			findings = append(findings, f)
		}
	}
	return findings
}

// Accounts joins the shares of each run.
func Accounts(shares []Share) map[string]Account {
	byRun := make(map[string][]Share, len(shares))
	for _, s := range shares {
		byRun[s.Run] = append(byRun[s.Run], s)
	}
	accounts := make(map[string]Account, len(byRun))
	for run, shares := range byRun {
		accounts[run] = Join(shares...)
	}
	return accounts
}

// A Log is a verdict with the runs that it rests on. It may list only some of them.
type Log struct {
	Verdict Verdict
	Runs    []Share
}

// Merge gives the verdict over several logs. It has no finding that none of them has, and lacks those that one log explains
// for another.
func Merge(logs ...Log) Verdict {
	var all []Share
	var sum, rest []Finding
	var accepted *Acceptance
	for _, l := range logs {
		v, ofRuns := l.Verdict.With(), verdictOfRuns(l.Runs)
		for _, f := range v.Findings {
			sum = append(sum, f)
			f.Count = less(f.Count, ofRuns.Count(f.Cause))
			rest = append(rest, f)
		}
		all, accepted = append(all, l.Runs...), accepted.And(v.Accepted)
	}
	joined, findings := verdictOfRuns(all).With(rest...), Of(sum...).Findings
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

func verdictOfRuns(shares []Share) Verdict {
	var findings []Finding
	for _, a := range Accounts(shares) {
		findings = append(findings, a.Findings()...)
	}
	return OfUnordered(findings)
}

// OfUnordered is Of for findings that come in no order: it gives the same example each time. It sorts them.
func OfUnordered(findings []Finding) Verdict {
	slices.SortFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Detail, b.Detail) })
	return Of(findings...)
}

// less is a - b, and at least 0.
func less(a, b uint64) uint64 { return a - min(a, b) }

package verdict

import "slices"

// History is what a log directory knows beyond its table of runs. The collector keeps it in the journal, so a restart
// never improves a verdict. A History is a value: its slices and maps are replaced, never changed.
type History struct {
	Evicted    Evicted     `json:"evicted,omitzero"`
	Incidents  []Finding   `json:"incidents,omitempty"` // that belong to no run, one for each cause
	Rejections []Rejection `json:"rejections,omitempty"`

	// HandedOver counts the unseen records that another collector has vouched for when their partition moved.
	HandedOver uint64 `json:"handed_over,omitempty"`

	Settled []Finding       `json:"settled,omitempty"` // the part of Totals that no longer counts
	Found   map[Cause]Dated `json:"found,omitempty"`   // of those that still count

	Accepted   *Acceptance `json:"accepted,omitempty"`
	AcceptedAt int64       `json:"accepted_at,omitempty"` // like Dated.Time
	Excuses    []Excuse    `json:"excuses,omitempty"`     // sorted
}

// Dated says since when the findings of a cause have had a count. Time is that of the log, in Unix milliseconds.
type Dated struct {
	Count uint64 `json:"count"`
	Time  int64  `json:"time"`
}

// Evicted sums up the runs that have left the run table.
type Evicted struct {
	Runs       uint64 `json:"runs"`
	Unfinished uint64 `json:"unfinished,omitempty"` // of these, those that had not closed

	Logged  uint64 `json:"logged"`
	Dropped uint64 `json:"dropped,omitempty"`
	Lost    uint64 `json:"lost,omitempty"`
	Unseen  uint64 `json:"unseen,omitempty"`
	Excess  uint64 `json:"excess,omitempty"`
}

// A Rejection stands for the rejected batches of a run. It is removed when a later batch of the run is accepted.
type Rejection struct {
	Run     string `json:"run"`
	Last    uint64 `json:"last"`    // the highest seq among them
	Records uint64 `json:"records"` // each counted once, however often it was sent
	Reason  string `json:"reason"`
	Settled uint64 `json:"settled,omitempty"` // of Records
}

// Totals returns the counts that only ever grow, settled or not: those of evicted runs and of incidents. Damage is not
// among them, since it ends when the files are restored.
func (h History) Totals() []Finding {
	e := h.Evicted
	return Of(h.Incidents...).Without(Damaged).With(
		Finding{Cause: Lost, Count: e.Lost},
		Finding{Cause: Dropped, Count: less(e.Dropped, e.Excess)},
		Finding{Cause: Unseen, Count: e.Unseen},
		Finding{Cause: Unfinished, Count: e.Unfinished},
	).Findings
}

// Findings returns what the history contributes to a verdict, apart from damage.
func (h History) Findings() []Finding {
	var findings []Finding
	for _, r := range h.Rejections {
		findings = append(findings, Finding{Rejected, less(r.Records, r.Settled), r.Reason})
	}
	settled := Verdict{Findings: h.Settled}
	for _, f := range h.Totals() {
		f.Count = less(f.Count, settled.Count(f.Cause))
		findings = append(findings, f)
	}
	return Of(findings...).Findings
}

// Settle returns the history in which the findings of a cause no longer count, as far as an earlier state of it had them.
func (h History) Settle(cause Cause, as History) History {
	more := less(Verdict{Findings: as.Totals()}.Count(cause), Verdict{Findings: h.Settled}.Count(cause))
	h.Settled = Of(h.Settled...).With(Finding{Cause: cause, Count: more}).Findings
	if cause != Rejected {
		return h
	}
	h.Rejections = slices.Clone(h.Rejections)
	for i, r := range h.Rejections {
		for _, old := range as.Rejections {
			if old.Run == r.Run {
				h.Rejections[i].Settled = min(r.Records, max(r.Settled, old.Records))
			}
		}
	}
	return h
}

// With returns the history with more incidents. Each cause keeps the detail of its new incident.
func (h History) With(incidents ...Finding) History {
	h.Incidents = Of(slices.Concat(incidents, h.Incidents)...).Findings
	return h
}

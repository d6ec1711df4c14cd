package verdict

import "slices"

// History is what a log directory knows beyond its table of runs. The collector keeps it in the journal, so a restart
// never improves a verdict. A History is a value: its slices are replaced, never changed.
type History struct {
	Evicted    Evicted     `json:"evicted,omitzero"`
	Incidents  []Finding   `json:"incidents,omitempty"` // that belong to no run, one for each cause
	Rejections []Rejection `json:"rejections,omitempty"`

	// HandedOver counts the unseen records that another collector has vouched for when their partition moved.
	HandedOver uint64 `json:"handed_over,omitempty"`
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
}

// Findings returns what the history contributes to a verdict.
func (h History) Findings() []Finding {
	e := h.Evicted
	findings := []Finding{
		{Cause: Lost, Count: e.Lost},
		{Cause: Dropped, Count: e.Dropped - min(e.Dropped, e.Excess)},
		{Cause: Unseen, Count: e.Unseen},
		{Cause: Unfinished, Count: e.Unfinished},
	}
	for _, r := range h.Rejections {
		findings = append(findings, Finding{Rejected, r.Records, r.Reason})
	}
	return Of(slices.Concat(findings, h.Incidents)...).Findings
}

// With returns the history with more incidents. Each cause keeps the detail of its new incident.
func (h History) With(incidents ...Finding) History {
	h.Incidents = Of(slices.Concat(incidents, h.Incidents)...).Findings
	return h
}

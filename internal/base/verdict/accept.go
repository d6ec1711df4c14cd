package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// An Acceptance records that a person has acknowledged findings, so that they no longer count.
type Acceptance struct {
	Time     time.Time `json:"time"`
	By       string    `json:"by"` // user@host
	Reason   string    `json:"reason"`
	Findings []Finding `json:"findings,omitempty"`
}

// And returns the later of two acceptances, with the findings of both. Either may be nil. The same acceptance may be stored
// in several logs; it is recognized by its time and counted once.
func (a *Acceptance) And(b *Acceptance) *Acceptance {
	switch {
	case a == nil:
		return b
	case b == nil || a.Time.Equal(b.Time):
		return a
	case a.Time.After(b.Time):
		a, b = b, a
	}
	both := *b
	both.Findings = Of(slices.Concat(b.Findings, a.Findings)...).Findings
	return &both
}

// String formats the acceptance as one line that is safe to print on a terminal.
func (a *Acceptance) String() string {
	text := printable(fmt.Sprintf("accepted by %s on %s (%s)", a.By, a.Time.UTC().Format("2006-01-02 15:04 UTC"), a.Reason))
	if len(a.Findings) > 0 {
		text += ": " + Describe(a.Findings)
	}
	return text
}

// An Excuse is an accepted finding that is detected in the log files rather than in the journal's counts. Key identifies its
// subject, such as one file. Any amount above Count is a new finding.
type Excuse struct {
	Cause Cause  `json:"cause"`
	Key   string `json:"key,omitempty"`
	Count uint64 `json:"count"`
}

// Excused returns the accepted count for a cause and key, or 0 if there is no such excuse.
func (h History) Excused(cause Cause, key string) uint64 {
	i, found := slices.BinarySearchFunc(h.Excuses, Excuse{Cause: cause, Key: key}, Excuse.Compare)
	if !found {
		return 0
	}
	return h.Excuses[i].Count
}

// Compare defines the sort order of History.Excuses.
func (e Excuse) Compare(other Excuse) int {
	return cmp.Or(cmp.Compare(e.Cause, other.Cause), cmp.Compare(e.Key, other.Key))
}

package alert

import (
	"cmp"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
)

// reminderPeriod is the time after which an error that goes on is named again.
const reminderPeriod = 24 * time.Hour

// A repeat is a reason to name a known group again. A higher one replaces a lower one. The values are saved.
type repeat int

const (
	noRepeat repeat = iota
	afterADay
	afterMute
	afterResolve
)

// A mention is when an alert has last named a group, and what has happened since.
type mention struct {
	NamedAt time.Time `json:"named"`             // or was resolved; by our clock
	Records uint64    `json:"records,omitempty"` // since then
	Repeat  repeat    `json:"repeat,omitempty"`

	MutedUntil time.Time `json:"muted_until,omitzero"`  // stays after the mute's end, until the group is named
	ResolvedAt time.Time `json:"resolved,omitzero"`     // of the newest resolve that was seen
	IsResolved bool      `json:"is_resolved,omitempty"` // no record has been dated after that
}

func (m *mention) isMuted() bool { return time.Now().Before(m.MutedUntil) }

func (m *mention) markNamed() {
	*m = mention{NamedAt: time.Now(), ResolvedAt: m.ResolvedAt, IsResolved: m.IsResolved}
}

func (w *watcher) markNamed(g *groups.Group) { w.updateMention(g).markNamed() }

// countMention takes a record that the group has just counted.
func (w *watcher) countMention(g *groups.Group) {
	m := w.updateMention(g)
	switch {
	case m.IsResolved && g.Last.After(m.ResolvedAt):
		m.IsResolved = false
		m.Repeat = afterResolve
		delete(w.rates, g.Key())
	case m.isMuted():
	case !m.MutedUntil.IsZero():
		m.Repeat = max(m.Repeat, afterMute)
	case g.IsError() && time.Since(m.NamedAt).Abs() >= reminderPeriod: // a corrected clock moves the present back
		m.Repeat = max(m.Repeat, afterADay)
	case m.IsResolved: // the record was logged before the fix
		return
	}
	m.Records++
}

// updateMention returns a group's mention, with the user's latest mute and resolve.
func (w *watcher) updateMention(g *groups.Group) *mention {
	m := w.mentions[g.Key()]
	if m == nil {
		m = w.newMention(g)
		w.mentions[g.Key()] = m
	}
	status := w.marks.Of(g)
	if !status.ResolvedAt.IsZero() && !status.ResolvedAt.Equal(m.ResolvedAt) {
		*m = mention{NamedAt: time.Now(), ResolvedAt: status.ResolvedAt, IsResolved: true}
	}
	if status.MutedUntil.After(m.NamedAt) {
		m.MutedUntil = status.MutedUntil
	} else if m.isMuted() { // the mute is gone, or no longer covers the group
		m.MutedUntil = time.Now()
	}
	return m
}

// newMention is for a group that is new, was merged from others, or was saved by a release up to 0.21. Such a release has named the
// group at its onset, and perhaps never since. If the group has occurred in the past day, the first reminder lists it.
func (w *watcher) newMention(g *groups.Group) *mention {
	var merged *mention
	for _, key := range g.Parts {
		if part := w.mentions[key]; part != nil {
			merged = part.merge(merged)
		}
	}
	if merged != nil {
		return merged
	}
	m := &mention{NamedAt: cmp.Or(g.Onset, g.First)}
	if time.Since(g.Last) < reminderPeriod {
		m.Records = max(g.Count, 1) - 1
	}
	return m
}

// merge returns the mention of a group that has the records of two. other may be nil. Package marks decides whether it is muted.
func (m mention) merge(other *mention) *mention {
	m.MutedUntil = time.Time{}
	if other == nil {
		return &m
	}
	if other.NamedAt.Before(m.NamedAt) {
		m.NamedAt = other.NamedAt
	}
	if other.ResolvedAt.After(m.ResolvedAt) {
		m.ResolvedAt = other.ResolvedAt
	}
	m.Records += other.Records
	m.Repeat = max(m.Repeat, other.Repeat)
	m.IsResolved = m.IsResolved || other.IsResolved
	return &m
}

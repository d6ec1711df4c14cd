// Package marks keeps which error groups the user has muted or resolved. The commands write a file in the state directory, which
// the alerter, "logbraid errors" and the status page read. No collector takes part, so it does not matter whether one runs.
//
//	marks.go     which marks apply to a group
//	file.go      reads the file, and watches it
//	change.go    adds a mark to it
//	find.go      the group that an ID stands for
package marks

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/pkg/record"
)

// Forever is the end of a mute that has none.
var Forever = time.Date(9999, time.January, 1, 0, 0, 0, 0, time.UTC)

// An Entry is one mute or resolve. It has no text from the log, which it may outlive.
type Entry struct {
	ID    string          `json:"id"`
	App   string          `json:"app"`
	Group groups.Identity `json:"group"`
	At    time.Time       `json:"at"`

	// Only a mute has these.
	Until  time.Time      `json:"until,omitzero"`
	Levels []record.Level `json:"levels,omitempty"`
}

func (e Entry) isMute() bool { return !e.Until.IsZero() }

// Placeholder returns the group of a mute, for when the log no longer has it.
func (e Entry) Placeholder() *groups.Group {
	g := e.Group.Placeholder()
	g.ID, g.App = e.ID, e.App
	for _, level := range e.Levels {
		g.AddLevel(level)
	}
	return g
}

// Status returns what the entry says of its own group.
func (e Entry) Status() Status {
	if e.isMute() {
		return Status{MutedAt: e.At, MutedUntil: e.Until}
	}
	return Status{ResolvedAt: e.At}
}

// A Status is what the entries say of one group.
type Status struct {
	// MutedAt and MutedUntil are those of the newest mute, even if that is over. A resolve clears them.
	MutedAt, MutedUntil time.Time
	// ResolvedAt is when the group, or a part of it, was last resolved.
	ResolvedAt time.Time
}

// IsMuted reports whether the group must not alert at that time.
func (s Status) IsMuted(now time.Time) bool { return now.Before(s.MutedUntil) }

// Mark returns the mark of a group whose newest record is dated last.
func (s Status) Mark(last, now time.Time) groups.Mark {
	switch {
	case s.MutedUntil.Equal(Forever):
		return groups.Mark{State: groups.Muted, At: s.MutedAt.In(now.Location())}
	case s.IsMuted(now):
		return groups.Mark{State: groups.Muted, At: s.MutedAt.In(now.Location()), Until: s.MutedUntil.In(now.Location())}
	case s.ResolvedAt.IsZero():
		return groups.Mark{}
	case last.After(s.ResolvedAt):
		return groups.Mark{State: groups.Back, At: s.ResolvedAt.In(now.Location())}
	}
	return groups.Mark{State: groups.Resolved, At: s.ResolvedAt.In(now.Location())}
}

// An Index holds entries by app, oldest first. A nil Index marks nothing.
type Index map[string][]Entry

// NewIndex takes entries that are sorted oldest first.
func NewIndex(entries []Entry) Index {
	index := Index{}
	for _, e := range entries {
		index[e.App] = append(index[e.App], e)
	}
	return index
}

// Of returns a group's status. The order of the entries decides, since a corrected clock may have mixed up their times.
//
// In doubt a group alerts. A mute must cover all of its records and levels, while a resolve of any part counts for the whole.
func (x Index) Of(g *groups.Group) (s Status) {
	var parts []Entry // the mutes of g.Parts
	for _, e := range x[g.App] {
		isSame := g.Expired && e.ID == g.ID // it has no text to compare
		if !isSame && !e.Group.Overlaps(g.Identity()) {
			continue
		}
		switch {
		case !e.isMute():
			s = e.Status()
			parts = nil
		case slices.ContainsFunc(g.Levels(), func(l record.Level) bool { return !slices.Contains(e.Levels, l) }):
		case isSame || e.Group.Covers(g.Identity()):
			s.MutedAt, s.MutedUntil = e.At, e.Until
			parts = nil
		case slices.Contains(g.Parts, e.ID):
			parts = append(slices.DeleteFunc(parts, func(old Entry) bool { return old.ID == e.ID }), e)
		}
	}
	if len(parts) > 0 && len(parts) == len(g.Parts) {
		first := slices.MinFunc(parts, func(a, b Entry) int { return a.Until.Compare(b.Until) })
		s.MutedAt, s.MutedUntil = first.At, first.Until
	}
	return s
}

// Apply sets the Mark of each snapshot. Its times are in the zone of now.
func (x Index) Apply(list []groups.Group, now time.Time) {
	for i := range list {
		list[i].Mark = x.Of(&list[i]).Mark(list[i].Last, now)
	}
}

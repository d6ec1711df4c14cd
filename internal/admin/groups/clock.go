package groups

import "time"

// Silence is measured by the records' own times, so that a backlog is judged as it happened. One time in the future would
// then postpone the end of every silence. A Set with a Clock therefore dates such a record by that clock.

// isFuture reports whether t is too far ahead to be ordinary clock skew.
func (s *Set) isFuture(t time.Time) bool { return s.Clock != nil && t.Sub(s.Clock()) > QuietPeriod }

// advance prepares a group for a record that is dated t, and returns the time at which to count it.
func (s *Set) advance(g *Group, t time.Time) time.Time {
	if s.isFuture(g.Last) { // the clock itself was ahead, so the length of the silence is unknown
		g.Last = time.Time{}
		g.LastTrusted = nil
	}
	trusted := g.Last
	if g.LastTrusted != nil {
		trusted = *g.LastTrusted
	}
	redated := s.isFuture(t)
	if redated {
		t = s.Clock().UTC()
	}
	if t.Sub(trusted) >= QuietPeriod && t.Sub(g.Last).Abs() >= QuietPeriod {
		g.reappear(t)
	}
	switch {
	case redated:
		g.LastTrusted = new(trusted)
	case !t.Before(g.Last):
		g.LastTrusted = nil
	case t.After(trusted):
		g.LastTrusted = new(t)
	}
	return t
}

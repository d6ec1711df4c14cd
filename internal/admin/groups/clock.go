package groups

import "time"

// Silence is measured by the records' own times, so that a backlog is judged as it happened. One time in the future would
// then postpone the end of every silence. A Set with a Clock therefore dates such a record by that clock.
//
// That gives a group two newest times. Last is the newest at which a record was counted, and may come from the Clock. While it does,
// LastTrusted has the newest time that a record has supplied itself. The two are far apart while a backlog is read: the backlog's
// records are hours old, but a redated record among them has moved Last to the present. Measured from Last alone, no silence in the
// rest of the backlog could end. So a group reappears if a record is a QuietPeriod after LastTrusted, and also that far from Last, in
// either direction. The second condition keeps a worker whose clock is always ahead from reappearing with each record.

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
	if t.Sub(trusted) >= g.QuietPeriod() && t.Sub(g.Last).Abs() >= g.QuietPeriod() {
		g.reappear(t)
	}
	switch {
	case redated: // Last is about to come from the Clock
		g.LastTrusted = new(trusted)
	case !t.Before(g.Last): // the records have caught up, so Last is trusted again
		g.LastTrusted = nil
	case t.After(trusted): // the backlog advances
		g.LastTrusted = new(t)
	}
	return t
}

package groups

import (
	"slices"
	"time"
)

// A death is the record of an unreported death that a group has counted.
type death struct {
	group                *Group
	time                 time.Time
	run, ending, example string
	seq                  uint64
}

// mergeDeath is called after the ending of a process was added to a group. A parent's report replaces the earlier record.
func (s *Set) mergeDeath(e *entry, group *Group) {
	var this death
	if r := &e.record; e.ending.Unreported {
		group.Reported = group.Reported || r.Time.Sub(s.removedLast[group.ID]) < Silence // otherwise each such death would alert
		this = death{group, r.Time, r.Run, describeExit(r, &e.ending), Example(r.Line), r.Seq}
	}
	switch d, replaces := s.deaths.Add(e.ending.Process, this); {
	case !replaces:
	case d.group.Count > 1:
		s.retract(d, d.group == group)
	case !d.group.gone && d.group != group:
		if d.group.Reported {
			s.removedLast[d.group.ID] = d.group.Last
		}
		s.remove(d.group)
	}
}

// retract removes a death from a group that has other records. replaced means that the parent's report is in the same group.
func (s *Set) retract(d death, replaced bool) {
	g := d.group
	g.Count--
	g.Messages[0].Count-- // all records of the group have the same message
	if replaced {
		return
	}
	g.Endings = slices.DeleteFunc(g.Endings, func(ending string) bool { return ending == d.ending })
	wasExample := g.Run == d.run && g.Seq == d.seq
	for _, each := range s.deaths {
		other := each.Counted
		if other.group == g && other.ending != "" {
			g.Endings = newest(g.Endings, []string{other.ending}, maxEndings)
		}
		if other.group == g && wasExample {
			g.Last, g.Run, g.Seq, g.Example, g.line = other.time, other.run, other.seq, other.example, nil
		}
	}
}

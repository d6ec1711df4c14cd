package groups

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxUnreported bounds the deaths that await a parent's report. Many never get one.
const maxUnreported = 1000

// unreported merges two records of one death: that of the relay, which saw a child vanish, and the parent's later report.
type unreported struct {
	deaths      []death              // oldest first
	removedLast map[string]time.Time // by ID: Last of the Reported groups that were removed because they became empty
}

// A processKey identifies one of the processes that share a run.
type processKey struct {
	run string
	pid int
}

// A death is a record with wire.UnreportedKey that a group has counted.
type death struct {
	process         processKey
	group           *Group
	time            time.Time
	seq             uint64
	ending, example string
}

// mergeDeath is called after a record was added to a group. A parent's report replaces the relay's record.
func (s *Set) mergeDeath(r *record.Record, group *Group) {
	if !wire.IsEndingLogger(r.Logger) || !wire.Outcomes[r.Msg].Child {
		return
	}
	u, process := &s.unreported, processKey{r.Run, pidOf(r)}
	if _, early := r.Get(wire.UnreportedKey); early {
		group.Reported = group.Reported || r.Time.Sub(u.removedLast[group.ID]) < Silence // otherwise each such death would alert
		u.deaths = append(u.deaths[max(0, len(u.deaths)-maxUnreported):], death{process, group, r.Time, r.Seq, describeExit(r), Example(r.Line)})
		return
	}
	i := slices.IndexFunc(u.deaths, func(d death) bool { return d.process == process })
	if i < 0 {
		return
	}
	d := u.deaths[i]
	u.deaths = slices.Delete(u.deaths, i, i+1)
	switch {
	case d.group.Count > 1:
		u.retract(d, d.group == group)
	case !d.group.gone && d.group != group:
		if d.group.Reported {
			u.removedLast[d.group.ID] = d.group.Last
		}
		s.remove(d.group)
	}
}

// retract removes a death from a group that has other records. replaced means that the parent's report is in the same group.
func (u *unreported) retract(d death, replaced bool) {
	g := d.group
	g.Count--
	g.Messages[0].Count-- // all records of the group have the same message
	if replaced {
		return
	}
	others := slices.DeleteFunc(slices.Clone(u.deaths), func(other death) bool { return other.group != g })
	g.Endings = slices.DeleteFunc(g.Endings, func(ending string) bool { return ending == d.ending })
	for _, other := range others {
		g.Endings = newest(g.Endings, []string{other.ending}, maxEndings)
	}
	wasExample := g.Run == d.process.run && g.Seq == d.seq
	if wasExample && len(others) > 0 {
		last := others[len(others)-1]
		g.Last, g.Run, g.Seq, g.Example, g.line = last.time, last.process.run, last.seq, last.example, nil
	}
}

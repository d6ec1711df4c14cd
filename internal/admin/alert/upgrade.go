package alert

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// regroupTimeout bounds the time for rereading the log. Groups that are not reached in time are matched by their text.
const regroupTimeout = 10 * time.Second

// regroup migrates groups that were formed by older rules, so that they do not alert again.
//
// An old group has no stack from which to compute its new identity, but its records do. Only the last hour of records
// matters, because after that much silence a group alerts again anyway. A group whose records are gone is kept in a.legacyGroups.
func (a *Alerter) regroup(old []groups.Group, rules int) {
	alerted := slices.DeleteFunc(slices.Clone(old), func(g groups.Group) bool { return !g.Reported })
	a.legacyGroups = append(a.legacyGroups, alerted...)
	switch rules {
	case 0:
		a.regroupVersion0(alerted)
	case 1:
		a.regroupVersion1(alerted)
	default:
		a.rereadRecords(alerted)
	}
	for _, g := range old {
		if !g.Reported { // its alert is still pending, and will cover its successor too
			a.legacyGroups = append(a.legacyGroups, g)
			a.groups.Put(&g)
		}
	}
}

// regroupVersion0 also remembers the new groups that have no logger, because their next records may have one.
func (a *Alerter) regroupVersion0(alerted []groups.Group) {
	a.rereadRecords(alerted)
	for _, g := range a.groups.All() {
		if g.LacksLogger() && g.Fingerprint == "" {
			a.legacyGroups = append(a.legacyGroups, *g)
		}
	}
}

// regroupVersion1 keeps the groups and recounts them. They lack only their messages, unless their records have the field err.
func (a *Alerter) regroupVersion1(alerted []groups.Group) {
	counts := map[*groups.Group]uint64{}
	for _, old := range alerted {
		g := old.Snapshot()
		counts[&g] = g.Count
		g.Count = 0
		a.groups.Put(&g)
	}
	a.rereadRecords(alerted)
	for g, count := range counts {
		if g.Count == 0 { // its records are gone, so its causes stay unknown
			g.Count = count
		}
	}
}

// rereadRecords groups the recent records of the alerted groups by today's rules, and marks the new groups as reported.
func (a *Alerter) rereadRecords(alerted []groups.Group) {
	log, err := reader.Open(filepath.Join(a.dir, a.file))
	if err != nil || len(alerted) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), regroupTimeout)
	defer cancel()
	last := slices.MaxFunc(alerted, func(a, b groups.Group) int { return a.Last.Compare(b.Last) }).Last
	f := filter.Filter{Level: a.Level, Since: last.Add(-groups.QuietPeriod), Until: last.Add(1)}
	a.logReadError(log.Read(ctx, reader.Request{Filter: f}, func(f reader.Result) error {
		r, err := record.Parse(f.Line)
		if err != nil || !slices.ContainsFunc(alerted, func(g groups.Group) bool {
			sameSource := g.App == r.App && g.Logger == r.Logger && g.Level == r.Level
			return sameSource && !r.Time.Before(g.First) && !r.Time.After(g.Last)
		}) {
			return nil
		}
		if g := a.groups.Add(f.Line); g != nil {
			g.MarkReported()
		}
		a.legacyGroups = slices.DeleteFunc(a.legacyGroups, func(g groups.Group) bool { return g.Run == r.Run && g.Seq == r.Seq })
		return nil
	}))
}

// inheritReported marks a new group as Reported if it resembles an old one. An old group has only one successor: a second match is a
// different bug that the old group had hidden.
func (a *Alerter) inheritReported(g *groups.Group) {
	a.legacyGroups = slices.DeleteFunc(a.legacyGroups, func(old groups.Group) bool { return g.Last.Sub(old.Last) >= groups.QuietPeriod })
	if i := slices.IndexFunc(a.legacyGroups, g.MatchesUnderOldRules); i >= 0 {
		g.Reported = true
		a.legacyGroups = slices.Delete(a.legacyGroups, i, i+1)
	}
}

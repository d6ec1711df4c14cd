package alert

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// regroup migrates groups that were formed by older rules, so that they do not alert again.
//
// An old group has no stack from which to compute its new identity, but its records do. Only the last hour of records
// matters, because after that much silence a group alerts again anyway. A group whose records are gone is kept in w.legacyGroups.
func (w *watcher) regroup(old []groups.Group, rules int) {
	alerted := slices.DeleteFunc(slices.Clone(old), func(g groups.Group) bool { return !g.Reported })
	w.legacyGroups = append(w.legacyGroups, alerted...)
	switch rules {
	case 0:
		w.regroupVersion0(alerted)
	case 1:
		w.regroupVersion1(alerted)
	default:
		w.rereadRecords(alerted)
	}
	for _, g := range old {
		if !g.Reported { // its alert is still pending, and will cover its successor too
			w.legacyGroups = append(w.legacyGroups, g)
			w.groups.Put(&g)
		}
	}
}

// regroupVersion0 also remembers the new groups that have no logger, because their next records may have one.
func (w *watcher) regroupVersion0(alerted []groups.Group) {
	w.rereadRecords(alerted)
	for _, g := range w.groups.All() {
		if g.LacksLogger() && g.Fingerprint == "" {
			w.legacyGroups = append(w.legacyGroups, *g)
		}
	}
}

// regroupVersion1 keeps the groups and recounts them. They lack only their messages, unless their records have the field err.
func (w *watcher) regroupVersion1(alerted []groups.Group) {
	counts := map[*groups.Group]uint64{}
	for _, old := range alerted {
		g := old.Snapshot()
		counts[&g] = g.Count
		g.Count = 0
		w.groups.Put(&g)
	}
	w.rereadRecords(alerted)
	for g, count := range counts {
		if g.Count == 0 { // its records are gone, so its causes stay unknown
			g.Count = count
		}
	}
}

// rereadRecords groups the recent records of the alerted groups by today's rules, and marks the new groups as reported.
// Groups that are not reached in time are matched by their text.
func (w *watcher) rereadRecords(alerted []groups.Group) {
	log, err := reader.Open(filepath.Join(w.dir, w.file))
	if err != nil || len(alerted) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), rereadTimeout)
	defer cancel()
	last := slices.MaxFunc(alerted, func(a, b groups.Group) int { return a.Last.Compare(b.Last) }).Last
	f := filter.Filter{Level: w.Level, Since: last.Add(-groups.QuietPeriod), Until: last.Add(1)}
	w.logReadError(log.Read(ctx, reader.Request{Filter: f}, func(f reader.Result) error {
		r, err := record.Parse(f.Line)
		if err != nil || !slices.ContainsFunc(alerted, func(g groups.Group) bool {
			sameSource := g.App == r.App && g.Logger == r.Logger && g.Level == r.Level
			return sameSource && !r.Time.Before(g.First) && !r.Time.After(g.Last)
		}) {
			return nil
		}
		if g := w.groups.Add(f.Line); g != nil {
			g.MarkReported()
		}
		w.legacyGroups = slices.DeleteFunc(w.legacyGroups, func(g groups.Group) bool { return g.Run == r.Run && g.Seq == r.Seq })
		return nil
	}))
}

// inheritReported marks a new group as Reported if it resembles an old one. An old group has only one successor: a second match is a
// different bug that the old group had hidden.
func (w *watcher) inheritReported(g *groups.Group) {
	w.legacyGroups = slices.DeleteFunc(w.legacyGroups, func(old groups.Group) bool { return g.Last.Sub(old.Last) >= groups.QuietPeriod })
	if i := slices.IndexFunc(w.legacyGroups, g.MatchesUnderOldRules); i >= 0 {
		g.Reported = true
		w.legacyGroups = slices.Delete(w.legacyGroups, i, i+1)
	}
}

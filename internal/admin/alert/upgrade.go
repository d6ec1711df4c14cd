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
//
// Groups of rules version 1 lack only their messages, unless their records have the field err. They are kept and recounted.
func (a *Alerter) regroup(old []groups.Group, rules int) {
	var alerted []groups.Group
	var last time.Time
	for _, g := range old {
		if g.Reported {
			alerted = append(alerted, g)
			if g.Last.After(last) {
				last = g.Last
			}
		}
	}
	a.legacyGroups = append(a.legacyGroups, alerted...)
	counts := map[*groups.Group]uint64{}
	for i := 0; rules == 1 && i < len(alerted); i++ {
		g := alerted[i].Snapshot()
		counts[&g], g.Count = g.Count, 0
		a.groups.Put(&g)
	}
	if log, err := reader.Open(filepath.Join(a.dir, a.file)); err == nil && len(alerted) > 0 {
		ctx, cancel := context.WithTimeout(context.Background(), regroupTimeout)
		defer cancel()
		f := filter.Filter{Filter: record.Filter{Level: a.Level}, Since: last.Add(-groups.QuietPeriod), Until: last.Add(1)}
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
	for _, g := range a.groups.All() {
		if g.Count == 0 { // its records are gone, so its causes stay unknown
			g.Count = counts[g]
		}
		if rules == 0 && g.LacksLogger() && g.Fingerprint == "" { // its next records may have a logger
			a.legacyGroups = append(a.legacyGroups, *g)
		}
	}
	for _, g := range old {
		if !g.Reported { // its alert is still pending, and will cover its successor too
			a.legacyGroups = append(a.legacyGroups, g)
			a.groups.Put(&g)
		}
	}
}

// inheritReported marks a new group as Reported if it resembles an old one. An old group has only one successor: a second match is a
// different bug that the old group had hidden.
func (a *Alerter) inheritReported(g *groups.Group) {
	a.legacyGroups = slices.DeleteFunc(a.legacyGroups, func(old groups.Group) bool { return g.Last.Sub(old.Last) >= groups.QuietPeriod })
	if i := slices.IndexFunc(a.legacyGroups, g.MatchesUnderOldRules); i >= 0 {
		g.Reported, a.legacyGroups = true, slices.Delete(a.legacyGroups, i, i+1)
	}
}

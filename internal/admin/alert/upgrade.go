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

// regroupTime bounds the reading. Groups that it does not reach are matched by their text.
const regroupTime = 10 * time.Second

// regroup migrates groups that were formed by older rules, so that what has alerted does not alert again.
//
// An old group has no stack to compute its new identity from, but its records have. Only their last hour matters: after that
// much silence a group alerts again anyway. A group whose records are gone is kept in a.earlier.
//
// Groups of rules 1 lack only their messages, unless their records have the field err. They stay, and are counted anew.
func (a *Alert) regroup(old []groups.Group, rules int) {
	var told []groups.Group
	var last time.Time
	for _, g := range old {
		if g.Told {
			if told = append(told, g); g.Last.After(last) {
				last = g.Last
			}
		}
	}
	a.earlier = append(a.earlier, told...)
	counts := map[*groups.Group]uint64{}
	for i := 0; rules == 1 && i < len(told); i++ {
		g := told[i].Copy()
		counts[&g], g.Count = g.Count, 0
		a.groups.Put(&g)
	}
	if log, err := reader.Open(filepath.Join(a.dir, a.file)); err == nil && len(told) > 0 {
		ctx, cancel := context.WithTimeout(context.Background(), regroupTime)
		defer cancel()
		f := filter.Filter{Filter: record.Filter{Level: a.Level}, Since: last.Add(-groups.Silence), Until: last.Add(1)}
		a.trouble(log.Read(ctx, reader.Request{Filter: f}, func(f reader.Found) error {
			r, err := record.Parse(f.Line)
			if err != nil || !slices.ContainsFunc(told, func(g groups.Group) bool {
				return g.App == r.App && g.Logger == r.Logger && g.Level == r.Level && !r.Time.Before(g.First) && !r.Time.After(g.Last)
			}) {
				return nil
			}
			if g := a.groups.Add(f.Line); g != nil {
				g.MarkTold()
			}
			a.earlier = slices.DeleteFunc(a.earlier, func(g groups.Group) bool { return g.Run == r.Run && g.Seq == r.Seq })
			return nil
		}))
	}
	for _, g := range a.groups.All() {
		if g.Count == 0 { // its records are gone, so its causes stay unknown
			g.Count = counts[g]
		}
		if rules == 0 && g.LacksLogger() && g.Trace == "" { // its next records may have a logger
			a.earlier = append(a.earlier, *g)
		}
	}
	for _, g := range old {
		if !g.Told { // still to be sent, and then as good as sent for its successor
			a.earlier = append(a.earlier, g)
			a.groups.Put(&g)
		}
	}
}

// inherit lets a new group succeed an old one that it resembles. Each has one successor: a second is a bug that it had hidden.
func (a *Alert) inherit(g *groups.Group) {
	a.earlier = slices.DeleteFunc(a.earlier, func(old groups.Group) bool { return g.Last.Sub(old.Last) >= groups.Silence })
	if i := slices.IndexFunc(a.earlier, g.Resembles); i >= 0 {
		g.Told, a.earlier = true, slices.Delete(a.earlier, i, i+1)
	}
}

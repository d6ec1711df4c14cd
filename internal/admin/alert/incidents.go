package alert

import (
	"cmp"
	"slices"

	"github.com/logbraid/logbraid/pkg/collector"
)

// Incidents returns the surges and crash loops that are open, oldest first. It is safe for concurrent use, and does not wait.
func (a *Alerter) Incidents() []collector.Incident {
	if list := a.watcher.incidents.Load(); list != nil {
		return slices.Clone(*list)
	}
	return nil
}

func (w *watcher) publishIncidents() {
	var list []collector.Incident
	for _, g := range w.allGroups() {
		if r := w.rates[g.Key()]; r != nil && r.Surge.Open && g.Level >= w.Level {
			s := r.Surge
			list = append(list, collector.Incident{Kind: "surge", App: appOf(g), Group: g.ID, Since: s.Began.time(), Hourly: uint64(s.hourly())})
		}
	}
	for app, l := range w.loops {
		if !l.isOpen() {
			continue
		}
		if g := w.groupByKey(l.Group); g != nil {
			list = append(list, collector.Incident{Kind: "crash loop", App: app, Group: g.ID, Since: l.Since, Deaths: l.Deaths})
		}
	}
	slices.SortFunc(list, func(a, b collector.Incident) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.App, b.App), cmp.Compare(a.Group, b.Group))
	})
	w.incidents.Store(&list)
}

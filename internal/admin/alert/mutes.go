package alert

import (
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
)

// readMarks reads the user's mutes and resolves. Call it after findCommitted: a record that follows a resolve is then never counted
// before that resolve is known.
func (w *watcher) readMarks() {
	changed, err := w.marks.Refresh()
	if !changed {
		return
	}
	if err != nil {
		w.Diagnostics.Warn("cannot read which groups are muted or resolved; none is muted", "error", err)
	}
	for _, g := range w.allGroups() {
		w.updateMention(g)
	}
}

func (w *watcher) isMuted(g *groups.Group) bool {
	m := w.mentions[g.Key()]
	return m != nil && m.isMuted()
}

// dropMutedAlerts discards the alerts of muted groups, so that they do not pile up until the mute ends.
func (w *watcher) dropMutedAlerts() {
	if len(w.marks.Index) == 0 {
		return
	}
	for _, g := range w.allGroups() {
		if !w.isMuted(g) {
			continue
		}
		w.mentions[g.Key()].Repeat = noRepeat
		if d := w.deaths[g.App]; d.Group == g.Key() { // settle would also lengthen the pause
			d.Untold = 0
			w.deaths[g.App] = d
		}
		w.settle(g, decide(w.historyOf(g), time.Now(), w.heardUntil))
	}
}

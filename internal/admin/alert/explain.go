package alert

import (
	"context"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
)

// The debug messages tell why an alert was or was not sent. They name a group only by its ID, since its text may have secrets.
// The groups are explained once after each read, so a record costs nothing.

const (
	explainPeriod   = 10 * time.Minute // in which a decision is logged once
	maxExplanations = 100              // in that period
)

// A decision is what an explainer does not repeat.
type decision struct{ groupKey, reason string }

// An explainer logs the decisions on groups, with a rate limit.
type explainer struct {
	log    *slog.Logger
	since  time.Time
	logged map[decision]bool
}

func (e *explainer) isOn() bool { return e.log.Enabled(context.Background(), slog.LevelDebug) }

func (e *explainer) explain(msg string, g *groups.Group, reason string, attrs ...any) {
	if time.Since(e.since) >= explainPeriod {
		e.since = time.Now()
		e.logged = map[decision]bool{}
	}
	d := decision{g.Key(), reason}
	if e.logged[d] || len(e.logged) == maxExplanations {
		return
	}
	e.logged[d] = true
	e.log.Debug(msg, append([]any{"group", g.ID, "reason", reason}, attrs...)...)
	if len(e.logged) == maxExplanations {
		e.log.Debug("too many decisions on alerts; omitting further ones", "until", e.since.Add(explainPeriod))
	}
}

// groupCounts returns the number of records in each group.
func (w *watcher) groupCounts() map[*groups.Group]uint64 {
	counts := map[*groups.Group]uint64{}
	for _, g := range w.groups.All() {
		counts[g] = g.Count
	}
	return counts
}

// explainGroups explains the groups that must alert, and those that have got records since groupCounts returned before.
func (w *watcher) explainGroups(before map[*groups.Group]uint64) {
	for _, g := range w.groups.All() {
		h, due := w.historyOf(g), w.dueChange(g)
		switch {
		case due != noChange:
			w.explainer.explain("an alert is due", g, reasonOf(due, g))
		case g.Count == before[g]:
		case w.isMuted(g):
			w.explainer.explain("no alert", g, "muted")
		case h.deaths.Untold > 0:
			w.explainer.explain("an alert is held back", g, "repeated deaths", "until", h.deaths.ToldAt.Add(h.deaths.Pause))
		case h.surge.Open:
			w.explainer.explain("no alert", g, "its surge has already alerted")
		default:
			w.explainer.explain("no alert", g, "still known", "alerts_after_silence_of", g.QuietPeriod())
		}
	}
}

func reasonOf(due change, g *groups.Group) string {
	switch {
	case due == resolveFailed:
		return "back after it was resolved"
	case due == muteEnded:
		return "its mute has ended"
	case due == stillFailing:
		return "daily reminder"
	case due == surgeBegan:
		return "surge"
	case due == surgeEnded:
		return "end of a surge"
	case due == moreDeaths:
		return "another death"
	case g.Reported:
		return "new cause or command"
	case g.Returned:
		return "back after a pause"
	}
	return "new group"
}

// explainSchedule logs when a queue's next message is sent.
func (a *Alerter) explainSchedule(q queue) {
	if q.notBefore.After(q.sendAt) {
		a.log.Debug("alerts are held back", "reason", "at most one message a minute", "until", q.notBefore)
	} else {
		a.log.Debug("alerts are held back", "reason", "a burst makes one message", "until", q.sendAt)
	}
}

// explainSend logs the result of a message with some of the due lines. It leaves the error to logSendError.
func (a *Alerter) explainSend(lines []line, due int, err error) {
	var keys []string
	for _, l := range lines {
		keys = append(keys, l.key)
	}
	if err != nil {
		a.log.Debug("alerts were not sent", "alerts", keys, "reason", "the target has failed")
	} else {
		a.log.Debug("alerts were sent", "alerts", keys, "still_due", due-len(lines))
	}
}

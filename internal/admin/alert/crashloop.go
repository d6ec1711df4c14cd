package alert

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	loopDeaths = 3 // within loopPeriod make a crash loop
	loopPeriod = 15 * time.Minute
	loopCalm   = 10 * time.Minute // without a death end it

	// deathLag is how long after a death its records may be dated or arrive. If no parent saw the death, the collector or the next
	// process logs it, perhaps after that process's first records.
	deathLag    = 30 * time.Second
	maxDeadRuns = 50
)

// A loopEnd is how a crash loop has ended.
type loopEnd string

const (
	appReturned loopEnd = "returned"
	appMissing  loopEnd = "missing"
)

// A crashLoop is what is kept of an app's deaths to find the beginning and the end of a loop. It is open until its end has alerted.
type crashLoop struct {
	Recent []time.Time `json:"recent,omitempty"` // the newest deaths
	Since  time.Time   `json:"since,omitzero"`   // zero unless it is open
	Deaths int         `json:"deaths,omitempty"`
	End    loopEnd     `json:"end,omitempty"` // "" until its end is due

	// The newest report of a death.
	Group      string    `json:"group"`           // the Key of its group
	Cause      string    `json:"cause,omitempty"` // the Key of the error or warning that the process logged last
	Last       time.Time `json:"last"`
	ReadAt     time.Time `json:"read"` // by our clock, since the record's may be wrong
	Unobserved bool      `json:"unobserved,omitempty"`

	DeadRuns []string `json:"dead_runs,omitempty"` // the newest

	records uint64 // the collector's count of the app's records, deathLag after ReadAt
}

func (l *crashLoop) isOpen() bool { return !l.Since.IsZero() }

// isForgotten bounds the number of loops, since the vanished workers of any number of apps share one group.
func (l *crashLoop) isForgotten() bool {
	return !l.isOpen() && time.Since(l.ReadAt) >= groups.QuietPeriod
}

// A deathReport is a record that reports a death.
type deathReport struct {
	outcome.Death
	app, worker, run string // of the dead process
	isFirst          bool   // of its death
}

// countInLoop takes a report that the group has just counted.
func (w *watcher) countInLoop(g *groups.Group, r deathReport) {
	l := w.loops[r.app]
	if l == nil || g.Last.Sub(l.Last).Abs() >= groups.QuietPeriod {
		l = &crashLoop{}
		w.loops[r.app] = l
	}
	l.Group = g.Key()
	l.Last = g.Last
	l.ReadAt = time.Now()
	l.Unobserved = r.Cause == outcome.Died || r.Cause == outcome.Unclosed
	l.End = ""
	l.DeadRuns = appendKeepingLast(l.DeadRuns, r.run, maxDeadRuns)
	if r.Cause == outcome.Crashed { // a parent's report may follow, with only the exit status
		l.Cause = g.Key()
	} else if r.isFirst {
		l.Cause = w.findCause(g.Last, r)
	}
	if !r.isFirst {
		return
	}
	l.Deaths++
	l.Recent = appendKeepingLast(l.Recent, g.Last, loopDeaths)
	if !l.isOpen() && len(l.Recent) == loopDeaths && g.Last.Sub(l.Recent[0]) <= loopPeriod {
		l.Since = l.Recent[0]
		l.Deaths = loopDeaths
	}
}

func appendKeepingLast[T any](list []T, v T, limit int) []T {
	return append(list[max(0, len(list)+1-limit):], v)
}

// findCause returns the Key of the last error that a worker logged just before its death, or else of the last warning, or "". An exit
// status does not say why.
func (w *watcher) findCause(at time.Time, r deathReport) string {
	if r.Cause == outcome.OutOfMemory { // that is the cause
		return ""
	}
	warning := ""
	for _, g := range w.groups.All() {
		isOfWorker := g.App == r.app && slices.Contains(g.Workers, r.worker) && !wire.IsOutcomeLogger(g.Logger)
		if !isOfWorker || at.Sub(g.Last).Abs() >= deathLag {
			continue
		}
		if g.IsError() {
			return g.Key()
		}
		warning = cmp.Or(warning, g.Key())
	}
	return warning
}

// judgeLoops decides how the loops without a recent death have ended. counts is collector.Stats.Apps.
func (w *watcher) judgeLoops(counts map[string]map[string]uint64) {
	for app, l := range w.loops {
		records := sumOfLevels(counts[app])
		if time.Since(l.ReadAt) < deathLag {
			l.records = records
		}
		if !l.isOpen() || l.End != "" || w.heardUntil.Sub(l.ReadAt) < loopCalm {
			continue
		}
		l.End = appMissing
		// Only the count has the records that the file's filter drops. Only the file has the first records after a restart.
		if app == wire.OwnLogger || records > l.records || w.hasLoggedSinceDeath(app, l) {
			l.End = appReturned
		}
	}
	w.dropUntoldLoopEnds()
}

func (w *watcher) hasLoggedSinceDeath(app string, l *crashLoop) bool {
	log, err := reader.Open(filepath.Join(w.dir, w.file))
	if err != nil {
		w.logReadError(err)
		return false
	}
	f := filter.Filter{Apps: []string{app}, Loggers: []string{"!" + wire.OwnLogger, "!" + wire.CommandLogger}, Since: l.Last}
	if l.Unobserved {
		f.Since = l.Last.Add(-deathLag)
	}
	ctx, cancel := awake.WithTimeout(context.Background(), rereadTimeout)
	defer cancel()
	errFound := errors.New("found")
	err = log.Read(ctx, reader.Request{Filter: f}, func(found reader.Result) error {
		r, _ := record.Parse(found.Line) // it has passed the filter
		if r.Time.After(l.Last) || r.Time.Before(l.Last) && !slices.Contains(l.DeadRuns, r.Run) {
			return errFound
		}
		return nil
	})
	if errors.Is(err, errFound) {
		return true
	}
	w.logReadError(err)
	return false
}

// loopLines returns the ends of loops that are due.
func (w *watcher) loopLines() (lines []line) {
	for _, app := range slices.Sorted(maps.Keys(w.loops)) {
		l := w.loops[app]
		g := w.groupOfEndedLoop(l)
		if g == nil {
			continue
		}
		headline := "crash loop over"
		if l.End == appMissing {
			headline = "has not returned after a crash loop"
		}
		death := withoutTime(g.Example)
		if appOf(g) != app { // a worker of another app has vanished since
			death = g.Text
		}
		details := fmt.Sprintf("%d deaths, the last at %s", l.Deaths, formatTime(l.Last))
		lines = append(lines, line{
			key:      "crash loop of " + app,
			text:     joinParts(formatApp(app)+": "+headline+": "+death, details, w.describeCause(l)),
			groupID:  g.ID,
			markSent: func() { w.closeLoop(app, g); w.markNamed(g) },
		})
	}
	return lines
}

// groupOfEndedLoop returns nil unless the loop's end is due.
func (w *watcher) groupOfEndedLoop(l *crashLoop) *groups.Group {
	if l.End == "" {
		return nil
	}
	return w.groupByKey(l.Group)
}

// dropUntoldLoopEnds closes the loops whose end is no news: those that are muted, and those of a job that has only failed as in the
// run whose loop's end has alerted.
func (w *watcher) dropUntoldLoopEnds() {
	for app, l := range w.loops {
		g := w.groupOfEndedLoop(l)
		if g == nil {
			continue
		}
		d := w.deaths[app]
		isRepeat := g.App == app && d.LoopEnd != "" && d.Untold == 0
		if w.isMuted(g) || isRepeat {
			delete(w.loops, app)
		}
	}
}

// closeLoop is called when a loop's end has alerted. g is the group of its last death, which may be the collector's.
func (w *watcher) closeLoop(app string, g *groups.Group) {
	l := w.loops[app]
	for _, key := range []string{app, g.App} {
		d := w.deaths[key]
		if !d.Last.After(l.Last) { // otherwise a worker of another app has vanished since
			d.Untold = 0
		}
		d.LoopEnd = l.End
		if l.End == appReturned {
			d.Pause = 0
		}
		w.deaths[key] = d
	}
	delete(w.loops, app)
}

// describeCause returns a further part for a line about a loop's deaths, or "".
func (w *watcher) describeCause(l *crashLoop) string {
	g := w.groupByKey(l.Cause)
	if g == nil || l.Cause == l.Group {
		return ""
	}
	return "its last " + levelNoun(g.Level) + ": " + briefText(g, maxLineLen/2)
}

// describeCauseOf is describeCause for the line of a group, if that has its app's newest death.
func (w *watcher) describeCauseOf(g *groups.Group) string {
	l := w.loops[appOf(g)]
	if l == nil || l.Group != g.Key() {
		return ""
	}
	cause := w.groupByKey(l.Cause)
	hasOwnLine := cause != nil && w.dueChange(cause) == newGroup
	isFirstDeath := !g.Returned && !l.isOpen()
	if w.dueChange(g) == newGroup && (hasOwnLine || isFirstDeath) {
		return ""
	}
	return w.describeCause(l)
}

package alert

import (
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
	Cause      string    `json:"cause,omitempty"` // the Key of the error that the process logged last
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
	if !r.isFirst {
		return
	}
	l.Cause = w.lastErrorBefore(g.Last, r)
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

// lastErrorBefore returns the Key of the error that a worker logged just before its death, or "". An exit status does not say why.
func (w *watcher) lastErrorBefore(at time.Time, r deathReport) string {
	if r.Cause == outcome.OutOfMemory { // that is the cause
		return ""
	}
	for _, g := range w.groups.All() {
		isOfWorker := g.App == r.app && slices.Contains(g.Workers, r.worker) && !wire.IsOutcomeLogger(g.Logger)
		if isOfWorker && g.IsError() && at.Sub(g.Last).Abs() < deathLag {
			return g.Key()
		}
	}
	return ""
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
		details := fmt.Sprintf("%d deaths, the last at %s%s", l.Deaths, formatTime(l.Last), w.describeCause(l))
		lines = append(lines, line{
			key:      "crash loop of " + app,
			text:     formatApp(app) + ": " + headline + ": " + withoutTime(g.Example) + groups.BriefSeparator + details,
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

// dropUntoldLoopEnds closes the loops whose end is no news: those that are muted, and those of a job that has only failed as in its
// earlier runs.
func (w *watcher) dropUntoldLoopEnds() {
	for app, l := range w.loops {
		g := w.groupOfEndedLoop(l)
		if g == nil {
			continue
		}
		isTold := func(d deaths) bool { return d.Untold > 0 || !d.ToldAt.Before(l.Since) }
		if w.isMuted(g) || !isTold(w.deaths[app]) && !isTold(w.deaths[g.App]) {
			delete(w.loops, app)
		}
	}
}

// closeLoop is called when a loop's end has alerted. g is the group of its last death, which may be the collector's.
func (w *watcher) closeLoop(app string, g *groups.Group) {
	for _, key := range []string{app, g.App} {
		d := w.deaths[key]
		d.Untold = 0
		if w.loops[app].End == appReturned {
			d.Pause = 0
			d.Cleared = true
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
	return groups.BriefSeparator + "its last error: " + briefText(g, maxLineLen/2)
}

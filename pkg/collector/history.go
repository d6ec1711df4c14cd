package collector

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file keeps what belongs to no run's progress and must outlive a restart: see verdict.History.

// history is the history with the group's changes, to be read only.
func (w *writer) history(g *group) *verdict.History { return cmp.Or(g.history, &w.table.history) }

// changeHistory returns the copy that the group commits.
func (w *writer) changeHistory(g *group) *verdict.History {
	if g.history == nil {
		h := w.table.history
		h.Rejections = slices.Clone(h.Rejections)
		g.history = &h
	}
	return g.history
}

// addIncidents commits incidents with the group.
func (w *writer) addIncidents(g *group, incidents ...Finding) {
	if len(incidents) > 0 {
		h := w.changeHistory(g)
		*h = h.With(incidents...)
	}
}

// incident counts against the verdict at once, and goes into the journal with the next commit. Any goroutine may call it.
func (w *writer) incident(cause verdict.Cause, count uint64, detail string) {
	t := w.table
	t.mu.Lock()
	if len(t.pending) < maxNotes {
		t.pending = append(t.pending, Finding{Cause: cause, Count: count, Detail: detail})
	}
	if t.latest == nil {
		t.latest = map[verdict.Cause]time.Time{}
	}
	t.latest[cause] = time.Now()
	t.mu.Unlock()
	w.notes.kick()
}

func (t *table) incidents() []Finding {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.pending)
}

// event handles an event of the log directory. Any goroutine may call it.
func (w *writer) event(e logdir.Event) {
	if e.Missing {
		w.incident(verdict.Damaged, 1, string(e.Kind)+": "+e.Path)
	}
	w.notes.event(e)
}

// checkRepaired withdraws the finding of damage once the files are intact again.
func (w *writer) checkRepaired() {
	if w.isRepaired() {
		w.repaired = true
		w.notes.record(record.Info, "missing log files were restored or have expired")
	}
}

func (w *writer) isRepaired() bool {
	if w.repaired || !w.dir.Intact() {
		return false
	}
	damaged := func(findings []Finding) bool { return Verdict{Findings: findings}.Count(verdict.Damaged) > 0 }
	return damaged(w.table.history.Incidents) && !damaged(w.table.incidents())
}

// withoutDamage returns the history of a directory that has been repaired.
func withoutDamage(h verdict.History) verdict.History {
	h.Incidents = verdict.Of(h.Incidents...).Without(verdict.Damaged).Findings
	return h
}

// streamGap notes that messages may have left the stream unread. Any goroutine may call it.
func (w *writer) streamGap(missed uint64, reason string) {
	if missed > 0 {
		reason = fmt.Sprintf("%s: %d", reason, missed)
	}
	w.incident(verdict.StreamGap, 1, reason)
}

// An origin explains the missing first records of a run that this log first sees in its middle.
type origin string

const (
	nowhere     origin = "" // they would have come here, so they are lost
	earlierLog  origin = "the log is newer than the run"
	otherLog    origin = "collectors share the workers"
	deletedFile origin = "the journal was rebuilt"
	evictedRun  origin = "unfinished runs were evicted"
)

// origin is the one place that decides between lost and unseen for a new run.
func (w *writer) origin(g *group) origin {
	h := w.history(g)
	gaps := func(h *verdict.History) uint64 { return Verdict{Findings: h.Incidents}.Count(verdict.StreamGap) }
	switch o := w.dir.Origin(); {
	case o == logdir.OriginShared:
		return otherLog
	case h.Evicted.Unfinished > 0:
		return evictedRun
	case o == logdir.OriginRebuilt:
		return deletedFile
	case (o == logdir.OriginNew || w.joined) && gaps(h) == gaps(&w.table.inherited): // else they were more likely in the gap
		return earlierLog
	}
	return nowhere
}

var (
	relayKilled = []byte(`"logger":"` + wire.OwnLogger + `","msg":"` + wire.OutputMissing + `"`)
	powerLoss   = []byte(`"logger":"` + wire.OwnLogger + `","msg":"` + wire.MsgPowerLoss + `"`)
)

// noteMissingEnd looks for the records by which a drain reports that the end of a dead process's log may be missing.
func (w *writer) noteMissingEnd(g *group, r *run, lines []byte) {
	last := lines[bytes.LastIndexByte(lines[:len(lines)-1], '\n')+1:]
	f := Finding{Count: 1, Detail: r.id.App + "/" + r.id.Worker}
	switch {
	case bytes.Contains(last, relayKilled):
		f.Cause = verdict.RelayKilled
	case r.now.last == 1 && bytes.Contains(last, powerLoss):
		f.Cause = verdict.PowerLoss
		rec, _ := record.Parse(last[:len(last)-1])
		id, _ := rec.Str("of_run")
		if of := w.table.find(id); of != nil && of.subject == r.subject {
			if of.now.ended {
				return // it did close: the power cut has only brought its file back
			}
			next := of.now
			next.ended, next.alive = true, false // the buffer may be older than the log, and then its end is taken for a duplicate
			g.advance(of, next)
		}
		if rec.Time.Before(w.started) { // the first job after a reboot does not fail for it
			g.earlier = append(g.earlier, f)
			w.addIncidents(g, f)
			return
		}
	default:
		return
	}
	next := r.now
	next.verdictState.incident = f.Cause
	g.advance(r, next)
	w.addIncidents(g, f)
}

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
func (w *writer) history(g *commitGroup) *verdict.History { return cmp.Or(g.history, &w.table.history) }

// mutableHistory returns the copy that the group commits.
func (w *writer) mutableHistory(g *commitGroup) *verdict.History {
	if g.history == nil {
		h := w.table.history
		h.Rejections = slices.Clone(h.Rejections)
		g.history = &h
	}
	return g.history
}

// addIncidents commits incidents with the group.
func (w *writer) addIncidents(g *commitGroup, incidents ...Finding) {
	if len(incidents) > 0 {
		h := w.mutableHistory(g)
		*h = h.WithIncidents(incidents...)
	}
}

// reportIncident counts against the verdict at once, and goes into the journal with the next commit. Any goroutine may call it.
func (w *writer) reportIncident(cause verdict.Cause, count uint64, detail string) {
	t := w.table
	t.mu.Lock()
	if len(t.pendingIncidents) < maxPendingReports {
		t.pendingIncidents = append(t.pendingIncidents, Finding{Cause: cause, Count: count, Detail: detail})
	}
	if t.lastIncidentAt == nil {
		t.lastIncidentAt = map[verdict.Cause]time.Time{}
	}
	t.lastIncidentAt[cause] = time.Now()
	t.mu.Unlock()
	w.reporter.notify()
}

func (t *runTable) peekIncidents() []Finding {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.pendingIncidents)
}

// onDirEvent handles an event of the log directory. Any goroutine may call it.
func (w *writer) onDirEvent(e logdir.Event) {
	if e.RecordsMissing {
		w.reportIncident(verdict.Damaged, 1, string(e.Kind)+": "+e.Path)
	}
	w.reporter.reportDirEvent(e)
}

// clearDamageIfRepaired withdraws the finding of damage once the files are intact again.
func (w *writer) clearDamageIfRepaired() {
	if w.canClearDamage() {
		w.clearDamageDue = true
		w.reporter.queueRecord(record.Info, "missing log files were restored or have expired")
	}
}

func (w *writer) canClearDamage() bool {
	if w.clearDamageDue || !w.dir.Intact() {
		return false
	}
	damaged := func(findings []Finding) bool { return Verdict{Findings: findings}.Count(verdict.Damaged) > 0 }
	return damaged(w.table.history.Incidents) && !damaged(w.table.peekIncidents())
}

// withoutDamage returns the history of a directory that has been repaired.
func withoutDamage(h verdict.History) verdict.History {
	h.Incidents = verdict.Of(h.Incidents...).Without(verdict.Damaged).Findings
	return h
}

// onStreamGap records that messages may have left the stream unread. Any goroutine may call it.
func (w *writer) onStreamGap(missed uint64, reason string) {
	if missed > 0 {
		reason = fmt.Sprintf("%s: %d", reason, missed)
	}
	w.reportIncident(verdict.StreamGap, 1, reason)
}

// An unseenReason explains the missing first records of a run that this log first sees in its middle.
type unseenReason string

const (
	reasonNone       unseenReason = "" // they would have come here, so they are lost
	reasonEarlierLog unseenReason = "the log is newer than the run"
	reasonSharded    unseenReason = "collectors share the workers"
	reasonRebuilt    unseenReason = "the journal was rebuilt"
	reasonForgotten  unseenReason = "the run was forgotten"
	reasonEvicted    unseenReason = "unfinished runs were evicted" // without a hash, so it may be one of them
)

// unseenReason is the one place that decides between lost and unseen for a new run.
func (w *writer) unseenReason(g *commitGroup, run string) unseenReason {
	h := w.history(g)
	gaps := func(h *verdict.History) uint64 { return Verdict{Findings: h.Incidents}.Count(verdict.StreamGap) }
	switch o := w.dir.RunsOrigin(); {
	case o == logdir.OriginSplit:
		return reasonSharded
	case w.dir.ForgottenRuns().Contains(run):
		return reasonForgotten
	case h.Evicted.Unfinished > uint64(w.dir.ForgottenRuns().Len()):
		return reasonEvicted
	case o == logdir.OriginRebuilt:
		return reasonRebuilt
	case (o == logdir.OriginNew || w.joinedMidStream) && gaps(h) == gaps(&w.table.startHistory): // else they were more likely in the gap
		return reasonEarlierLog
	}
	return reasonNone
}

var (
	relayKilledMarker = []byte(`"logger":"` + wire.OwnLogger + `","msg":"` + wire.MsgOutputMissing + `"`)
	powerLossMarker   = []byte(`"logger":"` + wire.OwnLogger + `","msg":"` + wire.MsgPowerLoss + `"`)
)

// applyTailLossReport looks for the records by which a drain reports that the end of a dead process's log may be missing.
func (w *writer) applyTailLossReport(g *commitGroup, r *runState, lines []byte) {
	last := lines[bytes.LastIndexByte(lines[:len(lines)-1], '\n')+1:]
	f := Finding{Count: 1, Detail: r.id.App + "/" + r.id.Worker}
	switch {
	case bytes.Contains(last, relayKilledMarker):
		f.Cause = verdict.RelayKilled
	case r.pending.lastSeq == 1 && bytes.Contains(last, powerLossMarker):
		f.Cause = verdict.PowerLoss
		rec, _ := record.Parse(last[:len(last)-1])
		id, _ := rec.Str("of_run")
		if affected := w.table.find(id); affected != nil && affected.subject == r.subject {
			if affected.pending.ended {
				return // it did close: the power cut has only brought its file back
			}
			next := affected.pending
			// The buffer may be older than the log, and then its end is taken for a duplicate.
			next.ended, next.sendsHeartbeats = true, false
			g.advance(affected, next)
		}
		if rec.Time.Before(w.startedAt) { // the first job after a reboot does not fail for it
			g.incidentsBeforeStart = append(g.incidentsBeforeStart, f)
			w.addIncidents(g, f)
			return
		}
	default:
		return
	}
	next := r.pending
	next.verdictState.tailLossCause = f.Cause
	g.advance(r, next)
	w.addIncidents(g, f)
}

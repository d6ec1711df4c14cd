package collector

import (
	"log/slog"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// "verify --accept" leaves a journal.Settlement in the state directory. The writer commits it and removes the file.

// acceptAndExpireFindings commits a pending settlement and an expiry pass, if either is due.
func (w *writer) acceptAndExpireFindings() {
	w.settlement = w.readSettlement()
	w.expiryDue = w.needsExpiryPass()
	if w.settlement == nil && !w.expiryDue {
		return
	}
	settlement := w.settlement
	hasSettlement := settlement != nil
	w.commitNext()
	// after a failure, the next periodic check finds them again
	w.settlement = nil
	w.expiryDue = false
	if w.retryTimer == nil && (hasSettlement || w.findingsExpired) {
		w.findingsExpired = false
		w.handleDirError(w.dir.Audit())
	}
	if w.retryTimer == nil && hasSettlement && w.canClearDamage() {
		w.clearDamageDue = true
		w.commitNext()
	}
	if w.retryTimer == nil && hasSettlement {
		w.acceptReplacements(settlement.EarlierLogs)
		_ = os.Remove(layout.StatePath(w.dir.Path(), layout.SettlementFile)) // if it stays, acceptFindings recognises it by its time
	}
}

func (w *writer) readSettlement() *journal.Settlement {
	var s journal.Settlement
	found, err := statefile.Load(layout.StatePath(w.dir.Path(), layout.SettlementFile), journal.SettlementVersion, &s)
	if found && err != nil {
		w.reporter.logThrottled(slog.LevelWarn, "cannot accept findings", "", "error", err)
	}
	if !found || err != nil {
		return nil
	}
	return &s
}

// acceptFindings adds a settlement to the group, unless an earlier group has committed it.
func (w *writer) acceptFindings(g *commitGroup, s *journal.Settlement) error {
	if previous := w.history(g).Accepted; previous != nil && previous.Time.Equal(s.Time) {
		return nil
	}
	for id, accepted := range s.Runs {
		r := w.table.runs[id]
		if r == nil {
			continue
		}
		next := r.pending
		old := next.verdictState.settled
		stillSilent := accepted.LastSeq == next.lastSeq && next.verdictState.silentSince != 0
		next.verdictState.settled = capSettled(verdict.Settled{
			Lost: max(old.Lost, accepted.Lost), Dropped: max(old.Dropped, accepted.Dropped), Unseen: max(old.Unseen, accepted.Unseen),
			End: old.End || accepted.End && stillSilent,
		}, next.runCounts().FullSettlement())
		g.advance(r, next)
	}
	for id, last := range w.dir.RolledBackSeqs() {
		if last <= s.RolledBackSeqs[id] {
			g.settledRollbacks = append(g.settledRollbacks, id)
		}
	}
	h := w.mutableHistory(g)
	for _, f := range s.History.Findings() {
		*h = h.WithSettled(f.Cause, s.History)
	}
	h.FoundAt, h.FoundEarlier = nil, nil // or a later finding would take the time of an accepted one
	accepted := s.Acceptance
	accepted.Findings = h.Accepted.Merge(&s.Acceptance).Findings
	h.Accepted = &accepted
	h.AcceptedAt = w.dir.LogicalTime()
	h.AcceptedFindings = slices.SortedFunc(slices.Values(s.History.AcceptedFindings), verdict.AcceptedFinding.Compare)
	notice := newCollectorRecord(record.Warn, wire.MsgFindingsAccepted,
		"by", s.By, "reason", s.Reason, "findings", verdict.Describe(s.Findings))
	return w.writeCollectorRecord(g, notice)
}

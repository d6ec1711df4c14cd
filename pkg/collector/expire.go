package collector

import (
	"maps"
	"slices"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// The verdict covers the retained log. A finding is dated by the first periodic check after its commit, and is settled when
// retention has deleted all records of that time. The counts do not change.

// verdictState tracks which part of a run's progress still counts against the verdict, and since when. See journal.Run.
type verdictState struct {
	settled                  verdict.Settled
	lossFoundAt, silentSince int64
	lostAtStart              uint64
	failoverSkippedSeqs      verdict.SeqRanges
	tailLossCause            verdict.Cause
}

// updatedVerdictState returns the verdict state of p, given the progress before it.
func (p progress) updatedVerdictState(before progress) verdictState {
	s, current, old := p.verdictState, p.runCounts().FullSettlement(), before.runCounts().FullSettlement()
	if current.Lost > old.Lost || current.Dropped > old.Dropped || current.Unseen > old.Unseen {
		s.lossFoundAt = 0
	}
	if before.lastSeq == 0 && p.dropped == 0 { // with drops among them, their seqs are not known
		s.lostAtStart = p.lost
	}
	s.settled = capSettled(s.settled, current)
	return s
}

// capSettled keeps what is settled within the counts: more would hide a later loss.
func capSettled(s, all verdict.Settled) verdict.Settled {
	return verdict.Settled{
		Lost:    min(s.Lost, all.Lost),
		Dropped: min(s.Dropped, all.Dropped),
		Unseen:  min(s.Unseen, all.Unseen),
		End:     s.End && all.End,
	}
}

// settledFindings returns what is settled.
func (s verdictState) settledFindings() []Finding {
	findings := []Finding{
		{Cause: verdict.Lost, Count: s.settled.Lost},
		{Cause: verdict.Dropped, Count: s.settled.Dropped},
		{Cause: verdict.Unseen, Count: s.settled.Unseen},
	}
	if s.settled.End {
		findings = append(findings, Finding{Cause: verdict.Unfinished, Count: 1})
	}
	return findings
}

// An expiryPass dates findings and lets them expire.
type expiryPass struct {
	now, retentionCutoff int64
	expired              []Finding
}

func (w *writer) newExpiryPass() *expiryPass {
	return &expiryPass{now: w.dir.LogicalTime(), retentionCutoff: w.dir.RetentionHorizon()}
}

// applyToRun returns a run's verdict state after the pass.
func (p *expiryPass) applyToRun(r *runState) verdictState {
	s, all := r.pending.verdictState, r.pending.runCounts().FullSettlement()
	all.End = s.settled.End
	switch {
	case all == s.settled:
	case s.lossFoundAt == 0:
		s.lossFoundAt = p.now
	case s.lossFoundAt <= p.retentionCutoff:
		s.settled, s.lossFoundAt = all, 0
	}
	s.settled.End = s.settled.End || s.silentSince != 0 && s.silentSince <= p.retentionCutoff
	if s.settled != r.pending.verdictState.settled {
		old := Verdict{Findings: r.pending.verdictState.settledFindings()}
		for _, f := range s.settledFindings() {
			p.expired = append(p.expired, Finding{Cause: f.Cause, Count: f.Count - old.Count(f.Cause)})
		}
	}
	return s
}

// applyToHistory returns the history after the pass, and whether it has changed. notResent counts the records that were rolled
// back and not resent.
func (p *expiryPass) applyToHistory(h verdict.History, notResent uint64) (_ verdict.History, changed bool) {
	found := map[verdict.Cause]verdict.DatedCount{}
	for _, f := range verdict.Of(h.Findings()...).With(Finding{Cause: verdict.Removed, Count: notResent}).Findings {
		switch d := h.FoundAt[f.Cause]; {
		case d.Count != f.Count:
			found[f.Cause] = verdict.DatedCount{Count: f.Count, Time: p.now}
		case d.Time > p.retentionCutoff:
			found[f.Cause] = d
		default:
			h, p.expired = h.WithSettled(f.Cause, h), append(p.expired, f)
		}
	}
	changed, h.FoundAt = !maps.Equal(found, h.FoundAt), found
	if h.Accepted != nil && h.AcceptedAt <= p.retentionCutoff {
		// An excuse without a key is a sum over files that are gone now. The others end with what they name.
		h.AcceptedFindings = slices.DeleteFunc(slices.Clone(h.AcceptedFindings), func(e verdict.AcceptedFinding) bool {
			return e.Key == ""
		})
		h.Accepted, h.AcceptedAt, changed = nil, 0, true
	}
	return h, changed
}

// countNotResent counts the records that recovery has rolled back and that have not been resent.
func (w *writer) countNotResent() (n uint64) {
	for id, last := range w.dir.RolledBackSeqs() {
		if r := w.table.find(id); r != nil {
			last = verdict.SubSat(last, r.pending.lastSeq)
		}
		n += last
	}
	return n
}

// needsExpiryPass reports whether an expiry pass would change anything.
func (w *writer) needsExpiryPass() bool {
	v := w.newExpiryPass()
	for _, r := range w.table.runs {
		if v.applyToRun(r) != r.pending.verdictState {
			return true
		}
	}
	_, changed := v.applyToHistory(w.table.history, w.countNotResent())
	return changed
}

// expireFindings commits an expiry pass with the group. It comes before the group's messages, whose findings are dated
// after their commit.
func (w *writer) expireFindings(g *commitGroup) error {
	v := w.newExpiryPass()
	for _, r := range w.table.runs {
		next := r.pending
		next.verdictState = v.applyToRun(r)
		g.advance(r, next)
	}
	if h, changed := v.applyToHistory(*w.history(g), w.countNotResent()); changed {
		h.Rejections = slices.Clone(h.Rejections)
		g.history = &h
	}
	expired := verdict.Of(v.expired...)
	if expired.Count(verdict.Removed) > 0 {
		g.settledRollbacks = slices.AppendSeq(g.settledRollbacks, maps.Keys(w.dir.RolledBackSeqs()))
	}
	if expired.Complete() {
		return nil
	}
	g.expiresFindings = true
	return w.writeCollectorRecord(g,
		newCollectorRecord(record.Info, wire.MsgFindingsExpired, "findings", verdict.Describe(expired.Findings)))
}

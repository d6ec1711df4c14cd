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
	settled      verdict.Settled
	found, quiet int64
	early        uint64
	skipped      verdict.Spans
	incident     verdict.Cause
}

// verdictStateAfter returns the verdict state of p, given the progress before it.
func (p progress) verdictStateAfter(before progress) verdictState {
	s, now, old := p.verdictState, p.share().All(), before.share().All()
	if now.Lost > old.Lost || now.Dropped > old.Dropped || now.Unseen > old.Unseen {
		s.found = 0
	}
	if before.last == 0 && p.dropped == 0 { // with drops among them, their seqs are not known
		s.early = p.lost
	}
	s.settled = capped(s.settled, now)
	return s
}

// capped keeps what is settled within the counts: more would hide a later loss.
func capped(s, all verdict.Settled) verdict.Settled {
	return verdict.Settled{Lost: min(s.Lost, all.Lost), Dropped: min(s.Dropped, all.Dropped), Unseen: min(s.Unseen, all.Unseen), End: s.End && all.End}
}

// findings returns what is settled.
func (s verdictState) findings() []Finding {
	findings := []Finding{
		{Cause: verdict.Lost, Count: s.settled.Lost}, {Cause: verdict.Dropped, Count: s.settled.Dropped}, {Cause: verdict.Unseen, Count: s.settled.Unseen},
	}
	if s.settled.End {
		findings = append(findings, Finding{Cause: verdict.Unfinished, Count: 1})
	}
	return findings
}

// A review dates findings and lets them expire.
type review struct {
	now, horizon int64
	expired      []Finding
}

func (w *writer) newReview() *review { return &review{now: w.dir.Stamp(), horizon: w.dir.Horizon()} }

// run returns a run's verdict state after the review.
func (v *review) run(r *run) verdictState {
	s, all := r.now.verdictState, r.now.share().All()
	all.End = s.settled.End
	switch {
	case all == s.settled:
	case s.found == 0:
		s.found = v.now
	case s.found <= v.horizon:
		s.settled, s.found = all, 0
	}
	s.settled.End = s.settled.End || s.quiet != 0 && s.quiet <= v.horizon
	if s.settled != r.now.verdictState.settled {
		old := Verdict{Findings: r.now.verdictState.findings()}
		for _, f := range s.findings() {
			v.expired = append(v.expired, Finding{Cause: f.Cause, Count: f.Count - old.Count(f.Cause)})
		}
	}
	return s
}

// history returns the history after the review, and whether it has changed. notResent counts the records that were rolled
// back and not resent.
func (v *review) history(h verdict.History, notResent uint64) (_ verdict.History, changed bool) {
	found := map[verdict.Cause]verdict.Dated{}
	for _, f := range verdict.Of(h.Findings()...).With(Finding{Cause: verdict.Removed, Count: notResent}).Findings {
		switch d := h.Found[f.Cause]; {
		case d.Count != f.Count:
			found[f.Cause] = verdict.Dated{Count: f.Count, Time: v.now}
		case d.Time > v.horizon:
			found[f.Cause] = d
		default:
			h, v.expired = h.Settle(f.Cause, h), append(v.expired, f)
		}
	}
	changed, h.Found = !maps.Equal(found, h.Found), found
	if h.Accepted != nil && h.AcceptedAt <= v.horizon {
		// An excuse without a key is a sum over files that are gone now. The others end with what they name.
		h.Excuses = slices.DeleteFunc(slices.Clone(h.Excuses), func(e verdict.Excuse) bool { return e.Key == "" })
		h.Accepted, h.AcceptedAt, changed = nil, 0, true
	}
	return h, changed
}

// notResent counts the records that recovery has rolled back and that have not been resent.
func (w *writer) notResent() (n uint64) {
	for id, last := range w.dir.RolledBack() {
		if r := w.table.find(id); r != nil {
			last = verdict.SubSat(last, r.now.last)
		}
		n += last
	}
	return n
}

// needsReview reports whether a review would change anything.
func (w *writer) needsReview() bool {
	v := w.newReview()
	for _, r := range w.table.runs {
		if v.run(r) != r.now.verdictState {
			return true
		}
	}
	_, changed := v.history(w.table.history, w.notResent())
	return changed
}

// review commits a review with the group. It comes before the group's messages, whose findings are dated after their commit.
func (w *writer) review(g *group) error {
	v := w.newReview()
	for _, r := range w.table.runs {
		next := r.now
		next.verdictState = v.run(r)
		g.advance(r, next)
	}
	if h, changed := v.history(*w.history(g), w.notResent()); changed {
		h.Rejections = slices.Clone(h.Rejections)
		g.history = &h
	}
	expired := verdict.Of(v.expired...)
	if expired.Count(verdict.Removed) > 0 {
		g.forgotten = slices.AppendSeq(g.forgotten, maps.Keys(w.dir.RolledBack()))
	}
	if expired.Complete() {
		return nil
	}
	g.settles = true
	return w.writeNote(g, ownBody(record.Info, wire.MsgExpired, "findings", verdict.Describe(expired.Findings)))
}

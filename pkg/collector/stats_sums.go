package collector

import (
	"slices"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// runSums is what the counters and the verdicts need of a set of runs. A copy is independent of its original.
type runSums struct {
	totals             Totals
	count, active      int
	fullest            int       // see Stats.Fullest
	findings           []Finding // of the retained log
	findingsSinceStart []Finding // apart from those that the totals show
	rebuilt            bool      // a run that a rebuild has found is not settled
}

func (t *runTable) addToSums(s *runSums, r *runState) {
	p := &r.committed
	if r.subject == "" {
		s.rebuilt = s.rebuilt || !p.verdictState.settled.End
	}
	if !r.isListed() {
		return
	}
	s.totals.add(*p)
	s.count++
	if r.active() {
		s.active++
	}
	if r.isOpen() {
		s.fullest = max(s.fullest, int(r.bufferPercent.Load()))
	}
	s.findings = mergeFindings(s.findings, t.findingsOf(r))
	s.findingsSinceStart = mergeFindings(s.findingsSinceStart, r.findingsSinceStart(nil))
}

func mergeFindings(sum, more []Finding) []Finding {
	if len(more) == 0 {
		return sum
	}
	return verdict.OfUnordered(slices.Concat(sum, more)).Findings
}

// sumsLocked adds up all runs. It visits only the open ones, unless another has changed since the last call.
func (t *runTable) sumsLocked() runSums {
	if t.restSums == nil {
		t.restSums = &runSums{}
		for id, r := range t.runs {
			if !r.isLocal && t.open[id] == nil {
				t.addToSums(t.restSums, r)
			}
		}
	}
	sums := *t.restSums
	for _, r := range t.open {
		t.addToSums(&sums, r)
	}
	sums.totals = sums.totals.Add(evictedTotals(t.history.Evicted))
	sums.count += t.packedCount
	return sums
}

// updateSumsLocked follows a change of a publisher's run.
func (t *runTable) updateSumsLocked(r *runState) {
	if t.open[r.id.Run] == nil {
		t.restSums = nil
	}
	if r.isOpen() {
		t.open[r.id.Run] = r
		return
	}
	delete(t.open, r.id.Run)
	if t.restSums != nil {
		t.addToSums(t.restSums, r)
	}
}

func evictedTotals(e verdict.EvictedTotals) Totals { return totalsOf(e.Logged, e.Losses) }

// fillSummary fills in all that the table knows, except Runs.
func (t *runTable) fillSummary(s *Stats) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fillSummaryLocked(s)
}

func (t *runTable) fillSummaryLocked(s *Stats) {
	sums := t.sumsLocked()
	t.tally.fillStats(s)
	s.NoFile = t.noFile.total
	s.Counts = t.counts
	s.Totals = sums.totals
	s.Before = t.startTotals
	s.Active = sums.active
	s.RunCount = sums.count
	s.Packed = t.packedCount
	s.Fullest = sums.fullest
	s.Verdict = t.verdictLocked(sums)
	forgotten := Finding{Cause: verdict.Unfinished, Count: t.forgotten.unfinished}
	s.SinceStart = t.verdictSinceStartLocked(nil, s, append([]Finding{forgotten}, sums.findingsSinceStart...))
}

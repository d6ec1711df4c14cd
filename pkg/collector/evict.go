package collector

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// maxRuns is the size of the run table above which runs are evicted.
	maxRuns = 25_000
	// resendWindow is how long after its end a run may still resend, because an acknowledgement was lost.
	resendWindow = 10 * time.Minute
	// maxSilence is how long a silent run may still come back: from a pause, or with the rest of its buffer.
	maxSilence = 30 * 24 * time.Hour
	// protectedPerWorker is how many runs of one worker these two timeouts protect. More indicate a crash loop, or an attempt to exhaust
	// the collector's memory.
	protectedPerWorker = 100
)

// victims returns up to n runs to evict: closed ones before unfinished ones, the oldest first. A run that may be alive
// stays, however full the table is: what it resends would be written twice.
func (t *table) victims(n int, now time.Time) []*run {
	newest := slices.SortedFunc(maps.Values(t.runs), func(a, b *run) int { return cmp.Compare(b.heard, a.heard) })
	var closed, unfinished []*run
	runs, open := map[string]int{}, map[string]int{}
	for _, r := range newest {
		runs[r.subject]++
		if !r.now.ended {
			open[r.subject]++
		}
		switch age := now.Sub(time.Unix(0, r.heard)); {
		case r.local || r.now != r.done:
		case r.now.ended:
			if age > resendWindow || runs[r.subject] > protectedPerWorker {
				closed = append(closed, r)
			}
		case age > maxSilence || r.subject != "" && open[r.subject] > protectedPerWorker:
			unfinished = append(unfinished, r)
		}
	}
	all := append(unfinished, closed...)
	return all[max(0, len(all)-n):]
}

// evict removes an eighth of a full table, so that sorting it is rare. The counts of those runs move to the history, so the
// totals still cover every run.
func (w *writer) evict(g *group) error {
	size := len(w.table.runs)
	if size <= max(w.maxRuns, w.evictAt) {
		return nil
	}
	g.evicted = w.table.victims(size-w.maxRuns+w.maxRuns/8, time.Now())
	w.evictAt = size - len(g.evicted) + w.maxRuns/8
	e, unfinished := &w.changeHistory(g).Evicted, uint64(0)
	var settled []Finding
	for _, r := range g.evicted {
		if r.subject == "" {
			continue // it was never counted
		}
		e.Runs++
		e.Logged += r.now.last
		e.Dropped += r.now.dropped
		e.Lost += r.now.lost
		e.Unseen += r.now.unseen
		e.Excess += r.now.excess
		if !r.now.ended {
			unfinished++
		}
		settled = append(settled, r.now.verdictState.findings()...)
	}
	g.history.Settled = verdict.Of(g.history.Settled...).With(settled...).Findings
	e.Unfinished += unfinished
	if unfinished == 0 {
		return nil
	}
	return w.writeNote(g, ownBody(record.Warn, "runs forgotten that never ended: there were too many; what still comes of them is taken for new",
		"count", unfinished, "detail", "run table full: unfinished runs evicted; resent records may be duplicated"))
}

func evictedTotals(e verdict.Evicted) (t Totals) {
	t.add(progress{last: e.Logged, dropped: e.Dropped, lost: e.Lost, unseen: e.Unseen, excess: e.Excess})
	return t
}

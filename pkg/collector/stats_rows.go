package collector

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// isListed reports whether the run is a publisher's, and counts by itself rather than in the history.
func (r *runState) isListed() bool {
	begun := r.committed.lastSeq > 0 || r.committed.ended
	return r.subject != "" && !r.packed && begun
}

// row returns the run's committed state. Any goroutine may call it under runTable.mu.
func (r *runState) row() RunStats {
	row := RunStats{
		App:       r.id.App,
		Worker:    r.id.Worker,
		Run:       r.id.Run,
		Ended:     r.committed.ended,
		Vanished:  r.committed.vanished,
		Full:      int(r.bufferPercent.Load()),
		Active:    r.active(),
		LastSeen:  time.Unix(r.changedAt, 0).UTC(),
		Settled:   r.committed.verdictState.settled,
		LostEarly: r.committed.LostEarly,
		Skipped:   string(r.committed.verdictState.failoverSkippedSeqs),
	}
	row.add(r.committed)
	return row
}

func packedTotals(r journal.Run) Totals { return Totals{Logged: r.LastSeq, Written: r.LastSeq} }

func (t *runTable) packedRow(r journal.RunWithID) RunStats {
	row := RunStats{Run: r.ID, Ended: true, Totals: packedTotals(r.Run)}
	row.LastSeen = time.Unix(r.LastSeen, 0).UTC()
	row.App, row.Worker, _ = wire.ParseSubject(t.prefix, wire.ReplacePrefix(t.prefix, r.Subject))
	return row
}

// mayBeRunning reports whether a run is active, or may be so in another log. Merging the two logs' stats needs both rows.
func (t *runTable) mayBeRunning(row RunStats) bool {
	return row.Active || t.split && !row.Ended && !row.Vanished && !row.Settled.End
}

// fillStats is fillSummary with rows: of the runs that may be running, of those of running jobs, and of the newest maxRuns others.
func (t *runTable) fillStats(s *Stats) {
	t.mu.Lock()
	t.fillSummaryLocked(s)
	rows := make([]RunStats, 0, len(t.runs))
	for _, r := range t.runs {
		if r.isListed() {
			rows = append(rows, r.row())
		}
	}
	packed := t.packed
	t.mu.Unlock()

	exempt := func(string) bool { return true }
	newest := newestRuns{now: t.clock().Unix()}
	if s.RunCount > t.maxRuns {
		exempt = t.runningJobs()
		newest.ages = make([]int64, 0, s.RunCount)
		for _, row := range rows {
			if !t.mayBeRunning(row) && !exempt(row.Run) {
				newest.add(row.LastSeen.Unix())
			}
		}
		for r := range packed.All() {
			if !exempt(r.ID) {
				newest.add(r.LastSeen)
			}
		}
	}
	omitted := newest.limit(t.maxRuns)
	s.Runs = make([]RunStats, 0, s.RunCount-omitted)
	for _, row := range rows {
		if t.mayBeRunning(row) || exempt(row.Run) || newest.take(row.LastSeen.Unix()) {
			s.Runs = append(s.Runs, row)
		}
	}
	for r := range packed.All() {
		if exempt(r.ID) || newest.take(r.LastSeen) {
			s.Runs = append(s.Runs, t.packedRow(r))
		}
	}
}

// newestRuns selects the newest runs by their times alone. Call add for each run, then limit, then take for each run.
type newestRuns struct {
	now    int64
	ages   []int64
	maxAge int64
	ties   int // how many runs of exactly maxAge are still to be taken
}

// age is a distance, so that runs that a wrong clock has dated next year do not hide today's.
func (n *newestRuns) age(at int64) int64 { return max(n.now-at, at-n.now) }

func (n *newestRuns) add(at int64) { n.ages = append(n.ages, n.age(at)) }

func (n *newestRuns) limit(count int) (omitted int) {
	count = min(count, len(n.ages))
	if count > 0 {
		slices.Sort(n.ages)
		n.maxAge = n.ages[count-1]
		n.ties = count - slices.Index(n.ages, n.maxAge)
	}
	return len(n.ages) - count
}

func (n *newestRuns) take(at int64) bool {
	if n.age(at) != n.maxAge {
		return n.age(at) < n.maxAge
	}
	n.ties--
	return n.ties >= 0
}

package collector

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// A run is what the collector has in memory of one run.
type run struct {
	id      record.Identity
	subject string // the only one that may use this run; "" if it is local, or was found in the log files
	local   bool   // the collector gives its seqs. It ends with the collector, so no journal needs it

	packed bool // its committed counts are among the evicted ones; the writer changes it, under table.mu

	// Owned by the writer.
	now          progress      // with everything that was appended, committed or not
	heard        int64         // when its last message arrived, in Unix nanoseconds
	heardAt      time.Duration // the same by presence.clock
	busyUntil    time.Duration // by that clock: it counts as sending records
	gotHeartbeat bool          // a heartbeat has arrived
	handlers     handlerSet    // that want this worker's records at all
	tail         []byte        // what every line of the run ends in, up to the seq

	done progress // as committed; the writer changes it, under table.mu

	before Totals // at the collector's start

	full    atomic.Int32 // percent of its publisher's buffer, when it sent last
	contact atomic.Int32 // unheard, present or silent
}

// table holds every run: the progress that decide needs, and what Stats shows.
//
// The writer alone changes it, so it reads without the lock; everyone else takes it.
type table struct {
	prefix string                        // of subjects
	takes  func(app, worker string) bool // whether a worker's records come to this collector

	mu      sync.Mutex
	runs    map[string]*run      // by id
	packed  journal.Packed       // as committed
	history verdict.History      // as committed
	counts  Counts               // since the start, as committed
	pending []Finding            // incidents that wait for a commit; any goroutine adds, so the writer locks too
	stuck   []undelivered.Buffer // buffer files that released nothing during the last scan of watchBuffers

	// For the verdicts of jobs.
	latest       map[verdict.Cause]time.Time // of the incidents since the start
	departedRuns departedRuns

	// As they were at the start.
	before    Totals
	inherited verdict.History
}

// recover takes over the last commit, before the writer begins.
func (t *table) recover(committed map[string]logdir.Run, packed journal.Packed, h verdict.History) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.runs, t.history, t.before = make(map[string]*run, len(committed)), h, evictedTotals(h.Evicted)
	t.packed = packed
	for id, r := range committed {
		known := t.runOf(id, r)
		t.runs[id] = known
		if known.subject != "" {
			t.before.add(known.done)
		}
	}
	t.departedRuns.now, t.departedRuns.before = evictedTotals(h.Evicted), evictedTotals(h.Evicted)
	t.inherited = h.With(t.pending...) // what recovery has found happened before this start
}

// runOf makes a run from what the journal keeps of it.
func (t *table) runOf(id string, stored logdir.Run) *run {
	p := progressOf(stored)
	r := &run{id: record.Identity{Run: id}, subject: wire.Rebase(t.prefix, stored.Subject), now: p, done: p, heard: stored.Seen * int64(time.Second)}
	r.id.App, r.id.Worker, _ = wire.ParseSubject(t.prefix, r.subject)
	r.before.add(p)
	return r
}

func (t *table) add(r *run) {
	t.mu.Lock()
	t.runs[r.id.Run] = r
	t.mu.Unlock()
}

// remove takes out runs of the collector's own that will not be used again.
func (t *table) remove(runs map[string]*run) {
	t.mu.Lock()
	for _, r := range runs {
		delete(t.runs, r.id.Run)
	}
	t.mu.Unlock()
}

// committed applies a committed group to the table.
func (t *table) committed(g *group, counts Counts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range g.runs {
		r.done = r.now
		if r.packed {
			t.packed, r.packed = t.packed.Without(r.id.Run), false
		}
	}
	for _, r := range g.evicted {
		delete(t.runs, r.id.Run)
		t.departedRuns.add(r)
	}
	if g.history != nil {
		t.history = *g.history
	}
	if g.repaired {
		t.inherited = withoutDamage(t.inherited)
	}
	if len(g.earlier) > 0 {
		t.inherited = t.inherited.With(g.earlier...)
	}
	t.counts, t.pending = counts, t.pending[len(g.incidents):]
}

// restore goes back to what is committed: the table and the files roll back together.
func (t *table) restore(committed map[string]logdir.Run, h verdict.History) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.history = h
	for id, r := range t.runs {
		if r.local {
			r.now = r.done
		} else if c, ok := committed[id]; ok {
			r.now = progressOf(c)
			r.done = r.now
		} else {
			delete(t.runs, id)
		}
	}
}

func (t *table) stats(s *Stats) { t.statsOf(nil, s) }

// statsOf limits the runs, the totals and SinceStart to a job. A nil job means the collector itself, which owns all runs.
func (t *table) statsOf(j *Job, s *Stats) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all, runs := evictedTotals(t.history.Evicted), make([]*run, 0, len(t.runs))
	for _, r := range t.runs {
		nothingCommitted := r.done.last == 0 && !r.done.ended
		if r.subject == "" || r.packed || nothingCommitted {
			continue
		}
		all.add(r.done)
		if r.active() {
			s.Active++
		}
		if j.covers(r.id) {
			runs = append(runs, r)
		}
	}
	s.Counts, s.Runs = t.counts, make([]RunStats, len(runs))
	for i, r := range runs {
		s.Runs[i] = RunStats{
			App: r.id.App, Worker: r.id.Worker, Run: r.id.Run, Ended: r.done.ended, Vanished: r.done.vanished, Full: int(r.full.Load()),
			Active: r.active(), Settled: r.done.verdictState.settled, LostEarly: r.done.verdictState.early, Skipped: string(r.done.verdictState.skipped),
		}
		s.Runs[i].add(r.done)
	}
	s.Totals, s.Before = all, t.before
	if j != nil {
		runs = append(runs, t.departedRuns.of(j)...)
		s.Totals, s.Before = t.departedRuns.totals(j, runs)
	}
	h := t.history.With(t.pending...)
	s.Verdict = t.verdictLocked(h, all)
	s.SinceStart = t.sinceStartLocked(j, runs, s, h)
}

// active reports whether the run is open and its worker responds. Any goroutine may call it under table.mu.
func (r *run) active() bool { return !r.done.ended && !r.done.vanished && r.contact.Load() == present }

// awaits reports whether the rest of a run is to come here, and not to another collector.
func (t *table) awaits(r *run) bool {
	return r.contact.Load() != unheard || t.takes(r.id.App, r.id.Worker)
}

func progressOf(r logdir.Run) progress {
	return progress{
		last: r.Last, dropped: r.Dropped, lost: r.Lost, unseen: r.Unseen, excess: r.Excess,
		ended: r.Ended, alive: r.Alive, vanished: r.Vanished, silent: r.Silent, resumed: r.Rebuilt,
		verdictState: verdictState{settled: r.Settled, found: r.Found, quiet: r.Quiet, early: r.Early, skipped: r.Skipped, incident: r.Incident},
	}
}

// state is the run as the journal keeps it.
func (r *run) state() logdir.RunState {
	p := r.now
	return logdir.RunState{ID: r.id.Run, Run: logdir.Run{
		Subject: r.subject, Last: p.last, Dropped: p.dropped, Lost: p.lost, Unseen: p.unseen, Excess: p.excess,
		Ended: p.ended, Alive: p.alive, Vanished: p.vanished, Silent: p.silent, Rebuilt: p.resumed,
		Settled: p.verdictState.settled, Found: p.verdictState.found, Quiet: p.verdictState.quiet, Early: p.verdictState.early,
		Incident: p.verdictState.incident, Skipped: p.verdictState.skipped,
	}}
}

package collector

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/admin/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// A run is what the collector has in memory of one run.
type run struct {
	id      record.Identity
	subject string // the only one that may use this run; "" for those whose seqs the collector gives

	// Owned by the writer.
	now      progress   // with everything that was appended, committed or not
	heard    int64      // when something last came of it, in Unix nanoseconds
	handlers handlerSet // that want this worker's records at all
	tail     []byte     // what every line of the run ends in, up to the seq

	done progress // as committed; the writer changes it, under table.mu

	full atomic.Int32 // percent of its publisher's buffer, when it sent last
}

// local reports whether the collector itself gives the run's seqs. Such a run ends with the
// collector, so no journal needs it.
func (r *run) local() bool { return r.subject == "" }

// table holds every run: what judge needs to know, and what Stats shows.
//
// The writer alone changes it, so it reads without the lock; everyone else takes it.
type table struct {
	mu        sync.Mutex
	runs      map[string]*run // by id
	workers   map[string]int  // how many of them a subject has
	forgotten Totals          // of the runs that are not kept any more
	lost      uint64          // of these, those that had not ended and have not been told of
	counts    Counts          // since the start, as committed
}

// perWorker is how many runs of one worker are remembered. A worker has one at a time, or one for each process of its name; many more are of
// somebody who wants to fill the memory. Those that nothing came of for longest are forgotten then.
const perWorker = 4096

func newTable() *table { return &table{runs: make(map[string]*run), workers: make(map[string]int)} }

// recover takes over the runs of the last commit, before the writer begins.
func (t *table) recover(prefix string, committed map[string]logdir.Run) {
	for id, r := range committed {
		p := progressOf(r)
		known := &run{id: record.Identity{Run: id}, subject: wire.Rebase(prefix, r.Subject), now: p, done: p, heard: r.Seen * int64(time.Second)}
		known.id.App, known.id.Worker, _ = wire.ParseSubject(prefix, known.subject)
		t.addLocked(known)
	}
}

func (t *table) add(r *run) {
	t.mu.Lock()
	t.addLocked(r)
	t.mu.Unlock()
}

func (t *table) addLocked(r *run) {
	if old := t.runs[r.id.Run]; old != nil {
		t.workers[old.subject]--
	}
	t.runs[r.id.Run] = r
	t.workers[r.subject]++
}

func (t *table) removeLocked(r *run) {
	delete(t.runs, r.id.Run)
	if t.workers[r.subject]--; t.workers[r.subject] == 0 {
		delete(t.workers, r.subject)
	}
}

// oldest returns half of a worker's runs: those that nothing came of for longest.
func (t *table) oldest(subject string) []*run {
	var all []*run
	for _, r := range t.runs {
		if r.subject == subject {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b *run) int { return cmp.Compare(a.heard, b.heard) })
	return all[:len(all)/2]
}

// crowded reports whether runs of the worker may have been forgotten.
func (t *table) crowded(subject string) bool { return t.workers[subject] >= perWorker/2 }

// remove takes out runs of the collector's own that will not be used again.
func (t *table) remove(runs map[string]*run) {
	t.mu.Lock()
	for _, r := range runs {
		t.removeLocked(r)
	}
	t.mu.Unlock()
}

// forget is told of a run that the journal no longer has room for. One that has gone on meanwhile stays: its next commit puts it into the
// journal again. The writer calls it.
func (t *table) forget(id string, run logdir.Run) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.runs[id]; r != nil && r.now == r.done {
		t.forgetLocked(r, run.Ended)
	}
}

func (t *table) forgetLocked(r *run, ended bool) {
	t.forgotten.add(r.done)
	t.removeLocked(r)
	if !ended {
		t.lost++
	}
}

// abandoned returns how many runs were forgotten since the last call that had not ended.
func (t *table) abandoned() (n uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n, t.lost = t.lost, 0
	return n
}

// committed takes over what a group's commit has made true.
func (t *table) committed(runs []*run, counts Counts) {
	t.mu.Lock()
	for _, r := range runs {
		if r.done = r.now; r.done.gone {
			t.forgetLocked(r, r.done.ended)
		}
	}
	t.counts = counts
	t.mu.Unlock()
}

// restore goes back to what is committed: the table and the files roll back together.
func (t *table) restore(committed map[string]logdir.Run) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, r := range t.runs {
		if r.local() {
			r.now = r.done
		} else if c, ok := committed[id]; ok {
			r.now = progressOf(c)
			r.done = r.now
		} else {
			t.removeLocked(r)
		}
	}
}

func (t *table) stats(s *Stats) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.Totals, s.Counts = t.forgotten, t.counts
	s.Runs = make([]RunStats, 0, len(t.runs))
	for _, r := range t.runs {
		if r.local() || r.done == (progress{}) {
			continue
		}
		s.Totals.add(r.done)
		one := RunStats{App: r.id.App, Worker: r.id.Worker, Run: r.id.Run, Ended: r.done.ended, Full: int(r.full.Load())}
		one.add(r.done)
		s.Runs = append(s.Runs, one)
		if !one.Ended {
			s.Active++
		}
	}
	s.Verdict, s.SinceStart = verdict.Of(s.findings(Totals{})...), verdict.Of(s.findings(s.Before)...)
}

func progressOf(r logdir.Run) progress {
	return progress{last: r.Last, dropped: r.Dropped, lost: r.Lost, excess: r.Excess, ended: r.Ended, rebuilt: r.Rebuilt}
}

// state is the run as the journal keeps it.
func (r *run) state() logdir.RunState {
	p := r.now
	return logdir.RunState{ID: r.id.Run, Run: logdir.Run{
		Subject: r.subject, Last: p.last, Dropped: p.dropped, Lost: p.lost, Excess: p.excess, Ended: p.ended, Rebuilt: p.rebuilt, Gone: p.gone,
	}}
}

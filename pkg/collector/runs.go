package collector

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// A runState is what the collector has in memory of one run.
type runState struct {
	id      record.Identity
	subject string // the only one that may use this run; "" with isLocal, or if it was found in the log files
	isLocal bool   // the collector gives its seqs. It ends with the collector, so no journal needs it

	packed bool // its committed counts are among the evicted ones; the writer changes it, under runTable.mu

	// Owned by the writer.
	pending        progress      // with everything that was appended, committed or not
	lastSeen       int64         // when its last message arrived, in Unix nanoseconds
	lastSeenUptime time.Duration // the same by presence.uptime
	busyUntil      time.Duration // by that clock: it counts as sending records
	gotHeartbeat   bool          // a heartbeat has arrived
	handlers       handlerSet    // that want this worker's records at all
	host           string        // of its process; "" if it has named none
	trailer        []byte        // what every line of the run ends in, up to the seq

	committed progress // as committed; the writer changes it, under runTable.mu

	startTotals Totals // at the collector's start

	bufferPercent atomic.Int32 // percent of its publisher's buffer, when it sent last
	contactState  atomic.Int32 // contactNone, contactActive or contactSilent
}

// runTable holds every run: the progress that decide needs, and what Stats shows.
//
// The writer alone changes it, so it reads without the lock; everyone else takes it.
type runTable struct {
	prefix       string                        // of subjects
	collectsFrom func(app, worker string) bool // whether a worker's records come to this collector

	mu               sync.Mutex
	runs             map[string]*runState // by id
	packed           journal.PackedRuns   // as committed
	history          verdict.History      // as committed
	counts           Counts               // since the start, as committed
	tally            tally                // likewise
	pendingIncidents []Finding            // incidents that wait for a commit; any goroutine adds, so the writer locks too
	pendingRunEnds   []source.RunEnd      // likewise
	stuckBuffers     []undelivered.Buffer // buffer files that released nothing during the last scan of watchStuckBuffers

	// For the verdicts of jobs.
	lastIncidentAt map[verdict.Cause]time.Time // of the incidents since the start
	evicted        evictedRuns

	// As they were at the start.
	startTotals  Totals
	startHistory verdict.History
}

// load takes over the last commit, before the writer begins.
func (t *runTable) load(committed map[string]logdir.Run, packed journal.PackedRuns, h verdict.History) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.runs = make(map[string]*runState, len(committed))
	t.history = h
	t.startTotals = evictedTotals(h.Evicted)
	t.packed = packed
	for id, r := range committed {
		known := t.runFromJournal(id, r)
		t.runs[id] = known
		if known.subject != "" {
			t.startTotals.add(known.committed)
		}
	}
	t.evicted.totalsNow = evictedTotals(h.Evicted)
	t.evicted.totalsAtStart = evictedTotals(h.Evicted)
	t.startHistory = h.WithIncidents(t.pendingIncidents...) // what recovery has found happened before this start
}

// runFromJournal makes a run from what the journal keeps of it.
func (t *runTable) runFromJournal(id string, stored logdir.Run) *runState {
	p := progressOf(stored)
	r := &runState{
		id:        record.Identity{Run: id},
		subject:   wire.ReplacePrefix(t.prefix, stored.Subject),
		host:      stored.Host,
		pending:   p,
		committed: p,
		lastSeen:  stored.LastSeen * int64(time.Second),
	}
	r.id.App, r.id.Worker, _ = wire.ParseSubject(t.prefix, r.subject)
	r.startTotals.add(p)
	return r
}

func (t *runTable) add(r *runState) {
	t.mu.Lock()
	t.runs[r.id.Run] = r
	t.mu.Unlock()
}

// remove takes out runs of the collector's own that will not be used again.
func (t *runTable) remove(runs map[string]*runState) {
	t.mu.Lock()
	for _, r := range runs {
		delete(t.runs, r.id.Run)
	}
	t.mu.Unlock()
}

// onCommit applies a committed group to the table.
func (t *runTable) onCommit(g *commitGroup, counts Counts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range g.runs {
		r.committed = r.pending
		if r.packed {
			t.packed = t.packed.Without(r.id.Run)
			r.packed = false
		}
	}
	for _, r := range g.evicted {
		delete(t.runs, r.id.Run)
		t.evicted.add(r)
	}
	if g.history != nil {
		t.history = *g.history
	}
	if g.clearsDamage {
		t.startHistory = withoutDamage(t.startHistory)
	}
	if len(g.incidentsBeforeStart) > 0 {
		t.startHistory = t.startHistory.WithIncidents(g.incidentsBeforeStart...)
	}
	t.tally.onCommit(&g.tally)
	t.counts = counts
	t.pendingIncidents = t.pendingIncidents[len(g.incidents):]
	t.pendingRunEnds = t.pendingRunEnds[len(g.runEnds):]
}

// rollBack goes back to what is committed: the table and the files roll back together.
func (t *runTable) rollBack(committed map[string]logdir.Run, h verdict.History) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.history = h
	for id, r := range t.runs {
		if r.isLocal {
			r.pending = r.committed
		} else if c, ok := committed[id]; ok {
			r.pending = progressOf(c)
			r.committed = r.pending
		} else {
			delete(t.runs, id)
		}
	}
}

func (t *runTable) fillStats(s *Stats) { t.fillJobStats(nil, s) }

// fillJobStats limits the runs, the totals and SinceStart to a job. A nil job means the collector itself, which owns all runs.
func (t *runTable) fillJobStats(j *Job, s *Stats) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := evictedTotals(t.history.Evicted)
	runs := make([]*runState, 0, len(t.runs))
	for _, r := range t.runs {
		nothingCommitted := r.committed.lastSeq == 0 && !r.committed.ended
		if r.subject == "" || r.packed || nothingCommitted {
			continue
		}
		all.add(r.committed)
		if r.active() {
			s.Active++
		}
		if j.covers(r.id) {
			runs = append(runs, r)
		}
	}
	t.tally.fillStats(s)
	s.Counts = t.counts
	s.Runs = make([]RunStats, len(runs))
	for i, r := range runs {
		s.Runs[i] = RunStats{
			App:       r.id.App,
			Worker:    r.id.Worker,
			Run:       r.id.Run,
			Ended:     r.committed.ended,
			Vanished:  r.committed.vanished,
			Full:      int(r.bufferPercent.Load()),
			Active:    r.active(),
			Settled:   r.committed.verdictState.settled,
			LostEarly: r.committed.verdictState.lostAtStart,
			Skipped:   string(r.committed.verdictState.failoverSkippedSeqs),
		}
		s.Runs[i].add(r.committed)
	}
	s.Totals = all
	s.Before = t.startTotals
	if j != nil {
		runs = append(runs, t.evicted.forJob(j)...)
		s.Totals, s.Before = t.evicted.totals(j, runs)
	}
	h := t.history.WithIncidents(t.pendingIncidents...)
	s.Verdict = t.verdictLocked(h, all)
	s.SinceStart = t.verdictSinceStartLocked(j, runs, s, h)
}

// active reports whether the run is open and its worker responds. Any goroutine may call it under runTable.mu.
func (r *runState) active() bool {
	return !r.committed.ended && !r.committed.vanished && r.contactState.Load() == contactActive
}

// expectsMore reports whether the rest of a run is to come here, and not to another collector.
func (t *runTable) expectsMore(r *runState) bool {
	return r.contactState.Load() != contactNone || t.collectsFrom(r.id.App, r.id.Worker)
}

func progressOf(r logdir.Run) progress {
	return progress{
		lastSeq: r.LastSeq, dropped: r.Dropped, lost: r.Lost, unseen: r.NotSeenHere, overreportedDrops: r.DroppedButWritten,
		ended: r.Ended, sendsHeartbeats: r.SendsHeartbeats, vanished: r.Vanished, silent: r.Silent, mayHaveRecordsElsewhere: r.Uncertain,
		verdictState: verdictState{
			settled:             r.Settled,
			lossFoundAt:         r.LossFoundAt,
			silentSince:         r.UnresponsiveSince,
			lostAtStart:         r.LostAtStart,
			failoverSkippedSeqs: r.SkippedRanges,
			tailLossCause:       r.Incident,
		},
	}
}

// journalState is the run as the journal keeps it.
func (r *runState) journalState() logdir.RunWithID {
	p := r.pending
	host := ""
	if p.sendsHeartbeats {
		host = r.host
	}
	return logdir.RunWithID{ID: r.id.Run, Run: logdir.Run{
		Subject:           r.subject,
		LastSeq:           p.lastSeq,
		Dropped:           p.dropped,
		Lost:              p.lost,
		NotSeenHere:       p.unseen,
		DroppedButWritten: p.overreportedDrops,
		Ended:             p.ended,
		SendsHeartbeats:   p.sendsHeartbeats,
		Vanished:          p.vanished,
		Host:              host,
		Silent:            p.silent,
		Uncertain:         p.mayHaveRecordsElsewhere,
		Settled:           p.verdictState.settled,
		LossFoundAt:       p.verdictState.lossFoundAt,
		UnresponsiveSince: p.verdictState.silentSince,
		LostAtStart:       p.verdictState.lostAtStart,
		Incident:          p.verdictState.tailLossCause,
		SkippedRanges:     p.verdictState.failoverSkippedSeqs,
	}}
}

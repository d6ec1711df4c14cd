package collector

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

func (t *runTable) totalsByRun() map[string]Totals {
	t.mu.Lock()
	totals := make(map[string]Totals, len(t.runs)+t.packedCount)
	for id, r := range t.runs {
		if r.isListed() {
			totals[id] = r.row().Totals
		}
	}
	packed := t.packed
	t.mu.Unlock()
	for r := range packed.All() {
		totals[r.ID] = packedTotals(r.Run)
	}
	return totals
}

// fillJobStats is fillSummary with a row for each run of a job, and with the totals and SinceStart limited to it.
func (t *runTable) fillJobStats(j *layout.Job, s *Stats) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fillSummaryLocked(s)
	s.NoFile = t.noFile.ofJob(j)
	forgotten := t.forgotten.ofJob(j)
	s.Before = Totals{}
	if j.ID == "" {
		s.Before = evictedTotals(t.startHistory.Evicted).Add(forgotten.before)
	}
	s.Totals = s.Before.Add(forgotten.added)
	findings := []Finding{{Cause: verdict.Unfinished, Count: forgotten.unfinished}}
	count := func(r *runState) {
		s.Totals.add(r.committed)
		if !j.IsNamedBy(r.id) {
			s.Before = s.Before.Add(r.startTotals)
		}
		findings = append(findings, r.findingsSinceStart(j)...)
	}
	for _, r := range forgotten.failed {
		if j.Covers(r.id) {
			count(r)
		}
	}
	s.Runs = []RunStats{}
	for _, r := range t.runs {
		if r.isListed() && j.Covers(r.id) {
			count(r)
			s.Runs = append(s.Runs, r.row())
		}
	}
	t.addPackedRunsLocked(j, s)
	s.SinceStart = t.verdictSinceStartLocked(j, s, findings)
}

// addPackedRunsLocked adds a job's packed runs to the rows and the totals.
func (t *runTable) addPackedRunsLocked(j *layout.Job, s *Stats) {
	if t.packed == t.startPacked && (j.ID == "" || !strings.Contains(string(t.packed), j.ID)) {
		return // a short job does not pay for the age of its directory
	}
	for r := range t.packed.All() {
		if !j.Covers(record.Identity{Run: r.ID}) || !t.countsForJobs(r.ID) {
			continue
		}
		if row := t.packedRow(r); j.Covers(record.Identity{App: row.App, Worker: row.Worker, Run: row.Run}) {
			s.Totals = s.Totals.Add(row.Totals)
			s.Runs = append(s.Runs, row)
		}
	}
}

// countsForJobs reports whether a packed run may be a running job's: it names a job, or has begun since the start.
func (t *runTable) countsForJobs(id string) bool {
	if wire.JobOf(id) != "" {
		return true
	}
	_, earlier := t.startPacked.Run(id)
	return !earlier
}

// forgottenRuns holds what the verdicts since the start need of the runs that were forgotten since then.
type forgottenRuns struct {
	unfinished uint64                    // of those that were heard from
	byJob      map[string]forgottenOfJob // for each running job, and under "" for the runs that name none
}

type forgottenOfJob struct {
	// failed holds the newest closed runs with findings. Only Job.IsEarlier shows whose findings they are.
	failed []*runState
	// The sums of the others.
	before, added Totals
	unfinished    uint64
}

// maxForgottenFailures limits forgottenOfJob.failed. Beyond it a job's verdict counts too few killed relays, but keeps its state.
const maxForgottenFailures = 1000

// ofRunningJobs returns a copy without the jobs that have ended.
func (f forgottenRuns) ofRunningJobs(running func(job string) bool) forgottenRuns {
	kept := forgottenRuns{unfinished: f.unfinished, byJob: map[string]forgottenOfJob{}}
	for job, runs := range f.byJob {
		if job == "" || running(job) {
			runs.failed = slices.Clone(runs.failed)
			kept.byJob[job] = runs
		}
	}
	return kept
}

// add counts a run. Older runs must come first.
func (f *forgottenRuns) add(r *runState, running func(job string) bool) {
	if !r.isListed() {
		return
	}
	p, job := r.committed, layout.Job{ID: strings.Clone(wire.JobOf(r.id.Run))}
	heard := r.contact.wasHeard()
	if !p.ended && heard {
		f.unfinished++
	}
	if !job.Owns(r.id) || job.ID != "" && !running(job.ID) {
		return
	}
	runs := f.byJob[job.ID]
	if !p.ended && (heard || job.ID != "") {
		runs.unfinished++
	}
	if p.ended && (p.verdictState.tailLossCause != "" || p.WrittenOf(p.lastSeq) != p.lastSeq) {
		runs.failed = append(runs.failed, r)
	} else {
		runs.addTotals(r, &job)
	}
	if len(runs.failed) > maxForgottenFailures {
		runs.addTotals(runs.failed[0], &job)
		runs.failed = runs.failed[1:]
	}
	f.byJob[job.ID] = runs
}

func (f *forgottenOfJob) addTotals(r *runState, j *layout.Job) {
	f.added.add(r.committed)
	if !j.IsNamedBy(r.id) {
		f.before = f.before.Add(r.startTotals)
		f.added = f.added.Sub(r.startTotals)
	}
}

// ofJob returns the forgotten runs that a job owns.
func (f forgottenRuns) ofJob(j *layout.Job) forgottenOfJob {
	runs := f.byJob[j.ID]
	if unnamed := f.byJob[""]; j.ID != "" && j.Joined.IsZero() {
		runs.failed = slices.Concat(runs.failed, unnamed.failed)
		runs.added = runs.added.Add(unnamed.added)
		runs.unfinished += unnamed.unfinished
	}
	return runs
}

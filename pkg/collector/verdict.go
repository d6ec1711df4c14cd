package collector

import (
	"math"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Verdict reports whether a log holds every record. The zero value counts as unknown. Its fields are:
//
//	State    string    // "complete", "incomplete" (records are missing) or "unknown" (records may be missing)
//	Missing  uint64    // records that are known to be missing; there may be more
//	Findings []Finding // one for each cause of missing records, the certain ones first
//	Accepted *struct { // findings that a person has accepted, so they do not count; or nil
//		Time     time.Time
//		By       string // user@host
//		Reason   string
//		Findings []Finding
//	}
//
// State has a string type of its own. The methods are:
//
//	Complete() bool     // no record is or may be missing, apart from accepted findings
//	Count(cause) uint64 // the Count of the finding with that Cause, such as "lost", or 0
//	ExitCode() int      // 0 if it is complete, else 3
//	String() string     // one line, such as "incomplete: 12 records lost"
type Verdict = verdict.Verdict

// A Finding is one reason why a log is not, or may not be, complete. Its String method describes it. Its fields are:
//
//	Cause  string // such as "lost", "dropped" or "vanished"; they never change
//	Count  uint64 // in the unit of the cause: records, workers, files
//	Detail string // an example: a worker, a file, a reason; may be empty
//
// Cause has a string type of its own. The causes are listed at
// https://github.com/logbraid/logbraid/blob/main/docs/reference/verify.md.
type Finding = verdict.Finding

// Settled counts the Lost, Dropped and Unseen records of a run that were accepted or have expired, and so do not count against
// the verdict. End is set if the same holds for the run's missing end.
type Settled = verdict.Settled

var rebuiltFinding = Finding{
	Cause:  verdict.Unproven,
	Count:  1,
	Detail: program.RewriteCommands("the journal was rebuilt, so only logbraid verify can check the records from before"),
}

// findingsOf returns what a run counts against the retained log.
func (t *runTable) findingsOf(r *runState) []Finding {
	p := &r.committed
	inOrder := p.Lost+p.Dropped+p.Unseen == 0 && (p.ended || r.active())
	if p.lastSeq == 0 || inOrder {
		return nil
	}
	s := p.runCounts()
	s.Name = r.id.App + "/" + r.id.Worker
	s.Active = r.active() || !p.vanished && !t.expectsMore(r)
	return verdict.SummarizeRun(s).Findings()
}

// verdictLocked judges the retained log.
func (t *runTable) verdictLocked(sums runSums) Verdict {
	h := t.history.WithIncidents(t.pendingIncidents...)
	findings := slices.Concat(sums.findings, h.Findings(), t.undeliveredFindingsLocked())
	for _, f := range h.Incidents {
		if f.Cause == verdict.Damaged {
			findings = append(findings, f)
		}
	}
	if sums.rebuilt {
		findings = append(findings, rebuiltFinding)
	}
	v := verdict.Of(findings...)
	unseen := Finding{Cause: verdict.Unseen, Count: min(v.Count(verdict.Unseen), verdict.SubSat(sums.totals.Unseen, h.HandedOverCount))}
	v.Accepted = h.Accepted
	return v.Without(verdict.Unseen).With(unseen)
}

// runCounts is the run's progress as the verdict takes it.
func (p progress) runCounts() verdict.RunCounts {
	return verdict.RunCounts{
		LastSeq: p.lastSeq, Losses: p.Losses,
		Ended: p.ended, Vanished: p.vanished, Settled: p.verdictState.settled,
	}
}

// findingsSinceStart returns what a run counts against a job, or with nil against the collector, apart from its totals.
func (r *runState) findingsSinceStart(j *layout.Job) (findings []Finding) {
	add := func(cause verdict.Cause) {
		findings = append(findings, Finding{Cause: cause, Count: 1, Detail: r.id.App + "/" + r.id.Worker})
	}
	switch {
	case r.committed.ended || r.active():
	case !r.contact.wasHeard() && !j.IsNamedBy(r.id): // not heard from, and not named after this job
	case r.committed.vanished:
		add(verdict.Vanished)
	default:
		add(verdict.Unfinished)
	}
	if cause := r.committed.verdictState.tailLossCause; cause != "" && j != nil && !j.BeganAfter(r.id) {
		add(cause)
	}
	return findings
}

// verdictSinceStartLocked is the verdict of a job, or with nil that of the collector since its start. s has the totals of the
// runs that j covers, and ofRuns their other findings.
// For a directory-wide finding, each job that was running reports the total since the collector's start. An earlier
// job's live workers and killed relays do not count, and neither does a power loss before the job's start.
func (t *runTable) verdictSinceStartLocked(j *layout.Job, s *Stats, ofRuns []Finding) Verdict {
	h := t.history.WithIncidents(t.pendingIncidents...)
	current, before, old := s.Totals, s.Before, &t.startHistory
	findings := []Finding{
		{Cause: verdict.Lost, Count: verdict.SubSat(current.Lost, before.Lost)},
		{
			Cause: verdict.Dropped,
			Count: verdict.SubSat(verdict.SubSat(current.Dropped, current.Excess), verdict.SubSat(before.Dropped, before.Excess)),
		},
		{
			Cause: verdict.Unseen,
			Count: verdict.SubSat(
				verdict.SubSat(current.Unseen, before.Unseen), verdict.SubSat(h.HandedOverCount, old.HandedOverCount)),
		},
	}
	findings = append(findings, ofRuns...)
	for _, r := range h.Rejections {
		if i := rejectionIndex(old, r.Run); i >= 0 {
			r.Records = verdict.SubSat(r.Records, old.Rejections[i].Records)
		}
		if j.Covers(record.Identity{Run: r.Run}) {
			findings = append(findings, Finding{Cause: verdict.Rejected, Count: r.Records, Detail: r.Reason})
		}
	}
	// Findings whose run is no longer known count only where the directory is not shared.
	unshared := j == nil || j.ID == ""
	for _, f := range h.Incidents {
		f.Count = verdict.SubSat(f.Count, Verdict{Findings: old.Incidents}.Count(f.Cause))
		duringJob := j != nil && f.Cause.IsDirectoryWide() && !t.lastIncidentAt[f.Cause].Before(j.Joined)
		ownRejection := f.Cause == verdict.Rejected && unshared
		if j == nil || duringJob || ownRejection {
			findings = append(findings, f)
		}
	}
	return verdict.OfUnordered(findings)
}

// bufferScanEvery is the interval between two scans of the directory's buffer files. A scan takes 50 us per file.
const bufferScanEvery = 10 * time.Second

// watchStuckBuffers finds records that dead workers of this directory's masters have left and that no process is delivering. It runs
// until the collector stops.
func (w *writer) watchStuckBuffers() {
	t := w.table
	for {
		found, _ := undelivered.Find(w.abortCtx, w.dir.Path(), func(id string) logdir.Run {
			t.mu.Lock()
			defer t.mu.Unlock()
			return t.deliveredProgressLocked(id)
		}, undelivered.StallTimeout)
		if w.abortCtx.Err() != nil {
			return
		}
		t.mu.Lock()
		t.stuckBuffers = found
		t.mu.Unlock()
		select {
		case <-time.After(bufferScanEvery):
		case <-w.abortCtx.Done():
			return
		}
	}
}

// deliveredProgressLocked returns how far a run is committed. An active worker's buffer is in flight, so all of it counts as delivered.
func (t *runTable) deliveredProgressLocked(id string) logdir.Run {
	switch r := t.find(id); {
	case r == nil:
		return logdir.Run{}
	case r.active():
		return logdir.Run{LastSeq: math.MaxInt64}
	default:
		return logdir.Run{LastSeq: r.committed.lastSeq, Losses: r.committed.Losses}
	}
}

func (t *runTable) undeliveredFindingsLocked() (findings []Finding) {
	for _, b := range t.stuckBuffers {
		b.RecordCount = undelivered.Count(b.FileStatus, t.deliveredProgressLocked(b.Info.Identity.Run))
		for _, f := range b.Findings() {
			f.Count = verdict.SubSat(f.Count, t.history.AcceptedCount(f.Cause, b.Key()))
			findings = append(findings, f)
		}
	}
	return findings
}

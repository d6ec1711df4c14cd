package directory

import "github.com/logbraid/logbraid/internal/query/source"

// A jobPruner limits the memory of a listing. While the log is counted, it forgets each job outside a window as the job ends.
// Only the job's boundaries remain, which give the other jobs their numbers.
//
// Later records can show that a forgotten job is in the window after all. The listing then pins that job and counts again.
//
// A listing holds the index of one file at a time: about 40 bytes for each run and, if the file is compressed, about 2 kB for each
// job. A forgotten job takes about 300 bytes. Every job's start and end are still read, since an earlier job may fail within the
// window. A query over several directories keeps all jobs.
type jobPruner struct {
	source.JobWindow
	pinned map[string]bool // the jobs that an earlier pass forgot too soon
	ended  []string        // the most recently ended jobs, at most Last
}

// jobEnded is called after a job's end record has been counted.
func (p *jobPruner) jobEnded(t *jobTallies, id string) {
	if !p.mayForget(t, id) {
		return
	}
	tally := t.byID[id]
	switch {
	case !p.Since.IsZero():
		endedEarlier := t.finder.lifecycles[id].endedAt.Before(p.Since)
		if endedEarlier && timeOf(tally.FirstTime).Before(p.Since) {
			t.forget(tally.Job)
		}
	case p.Last > 0:
		p.ended = append(p.ended, tally.Job)
		if len(p.ended) > p.Last {
			t.forget(p.ended[0])
			p.ended = p.ended[1:]
		}
	}
}

// mayForget reports whether a job is completely counted, from its own start record to its own end record, and not pinned.
func (p *jobPruner) mayForget(t *jobTallies, id string) bool {
	if p.pinned[id] {
		return false
	}
	if t.leader == t.firstLeader { // the records before the first collector's start are assigned to a job only at the end
		return false
	}
	l := t.finder.lifecycles[id]
	if !l.expectsEnd() || l.durationMS == nil {
		return false
	}
	tally := t.byID[id]
	return tally != nil && tally.Records > 0
}

// missed returns the forgotten jobs that may be in the window after all. listed has one boundary for each job, in start order.
func (p *jobPruner) missed(t *jobTallies, listed []jobBoundary) (ids []string) {
	for i, b := range listed {
		if t.isForgotten(b.id) && p.mayBeInWindow(t, b, len(listed)-1-i) {
			ids = append(ids, b.id)
		}
	}
	return ids
}

// mayBeInWindow reports whether a forgotten job is needed, given the number of jobs that started after it.
func (p *jobPruner) mayBeInWindow(t *jobTallies, b jobBoundary, laterJobs int) bool {
	if p.Since.IsZero() {
		return laterJobs < p.Last // jobs are forgotten in the order of their ends, but listed in that of their starts
	}
	hasSecondEnd := t.finder.lifecycles[b.id].end.Status != "" // forget has removed the first
	return hasSecondEnd || !b.started.Before(p.Since)
}

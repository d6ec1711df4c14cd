package reader

import (
	"context"
	"time"
)

// A JobWindow says which jobs a caller needs, so that the others can be forgotten while the log is counted. The result may
// still have others. The zero value means all.
type JobWindow struct {
	Since time.Time // the jobs that may have run at or after this time
	Last  int       // if Since is zero, the newest jobs
}

// A jobPruner forgets the jobs outside a window as they end. Only their boundaries remain, which give the others their numbers.
type jobPruner struct {
	JobWindow
	pinned map[string]bool // the jobs that an earlier pass forgot too soon
	ended  []string        // the most recently ended jobs, at most Last
}

// jobEnded is called after a job's end record has been counted.
func (p *jobPruner) jobEnded(t *jobTallies, id string) {
	l := t.finder.lifecycles[id]
	tally := t.byID[id]
	hasBothEnds := l.expectsEnd() && l.durationMS != nil
	counted := tally != nil && tally.Records > 0
	switch {
	case !hasBothEnds, !counted, p.pinned[id], t.leader == t.firstLeader:
	case !p.Since.IsZero():
		if l.endedAt.Before(p.Since) && timeOf(tally.FirstTime).Before(p.Since) {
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

// pinMissed pins the forgotten jobs that may be in the window after all, and reports whether there are any. Such a job has a
// second end record, or ended before jobs that started earlier.
func (p *jobPruner) pinMissed(t *jobTallies, listed []jobBoundary) (found bool) {
	for i, b := range listed {
		needed := i >= len(listed)-p.Last
		if !p.Since.IsZero() {
			needed = !b.started.Before(p.Since) || t.finder.lifecycles[b.id].end.Status != ""
		}
		if needed && t.isForgotten(b.id) {
			p.pinned[b.id] = true
			found = true
		}
	}
	return found
}

// readJobs returns at least the source's jobs in a window, oldest first and with their numbers.
func (s Source) readJobs(ctx context.Context, w JobWindow) (jobs []Job, notes []string, err error) {
	if s.isRemote() {
		return s.fetchJobs(ctx, callJobs, callArguments{SkipTo: w.Since, Last: w.Last})
	}
	pinned := map[string]bool{}
	for pass := 1; ; pass++ {
		live := s.readLiveness()
		t := s.newJobTallies()
		t.pruner = jobPruner{JobWindow: w, pinned: pinned}
		notes, err = t.count(ctx)
		if err != nil {
			return nil, nil, err
		}
		live.addBufferedTo(t.finder.lifecycles)
		boundaries, listed := t.finalize()
		if !t.pruner.pinMissed(t, listed) {
			return t.jobs(listed, collectorStarts(boundaries), live), notes, nil
		}
		if pass > 1 { // the log changes between passes
			w = JobWindow{}
		}
	}
}

// windowPerSource returns the window to apply to each source. Merging several needs all of their jobs, to recognize copies.
func windowPerSource(w JobWindow, sources []Source) JobWindow {
	if len(sources) > 1 {
		return JobWindow{}
	}
	return w
}

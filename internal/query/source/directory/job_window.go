package directory

import (
	"context"

	"github.com/logbraid/logbraid/internal/query/source"
)

// A jobPruner forgets the jobs outside a window as they end. Only their boundaries remain, which give the others their numbers.
type jobPruner struct {
	source.JobWindow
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

// Jobs implements [source.Source].
func (s Source) Jobs(ctx context.Context, w source.JobWindow) (jobs []source.Job, notes []string, err error) {
	return s.listJobs(w, func(t *jobTallies) ([]string, error) { return t.countIndex(ctx) })
}

// CountJobs is [Source.Jobs] for a source that has no index. It reads all records.
func CountJobs(ctx context.Context, other source.Source, w source.JobWindow) (jobs []source.Job, notes []string, err error) {
	s := Source{Info: other.Describe()}
	return s.listJobs(w, func(t *jobTallies) ([]string, error) { return t.count(ctx, other.Read) })
}

func (s Source) listJobs(
	w source.JobWindow, count func(*jobTallies) ([]string, error),
) (jobs []source.Job, notes []string, err error) {
	pinned := map[string]bool{}
	for pass := 1; ; pass++ {
		live := s.readLiveness()
		t := s.newJobTallies()
		t.pruner = jobPruner{JobWindow: w, pinned: pinned}
		notes, err = count(t)
		if err != nil {
			return nil, nil, err
		}
		live.addBufferedTo(t.finder.lifecycles)
		boundaries, listed := t.finalize()
		if !t.pruner.pinMissed(t, listed) {
			return t.jobs(listed, collectorStarts(boundaries), live), notes, nil
		}
		if pass > 1 { // the log changes between passes
			w = source.JobWindow{}
		}
	}
}

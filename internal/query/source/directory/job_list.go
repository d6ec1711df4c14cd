package directory

import (
	"context"

	"github.com/logbraid/logbraid/internal/query/source"
)

// Jobs implements [source.Source].
func (s Source) Jobs(ctx context.Context, w source.JobWindow) (jobs []source.Job, notes []string, err error) {
	return s.listJobs(w, func(t *jobTallies) ([]string, error) { return t.countIndex(ctx) })
}

// CountJobs is [Source.Jobs] for a source that has no index. It reads all records.
func CountJobs(ctx context.Context, other source.Source, w source.JobWindow) (jobs []source.Job, notes []string, err error) {
	s := Source{Info: other.Describe()}
	return s.listJobs(w, func(t *jobTallies) ([]string, error) { return t.count(ctx, other.Read) })
}

// A countFunc adds all records of a log to t. Its notes describe what could not be read.
type countFunc func(t *jobTallies) (notes []string, err error)

// listJobs returns at least the jobs in w. It counts the log up to three times. The first pass usually suffices. The second
// keeps the jobs that the first has forgotten too soon. If the log has changed between those two, the third forgets no job.
func (s Source) listJobs(w source.JobWindow, count countFunc) (jobs []source.Job, notes []string, err error) {
	pinned := map[string]bool{}
	for pass := 1; ; pass++ {
		if pass == 3 {
			w = source.JobWindow{}
		}
		live := s.readLiveness()
		t := s.newJobTallies()
		t.pruner = jobPruner{JobWindow: w, pinned: pinned}
		notes, err = count(t)
		if err != nil {
			return nil, nil, err
		}
		live.addBufferedTo(t.finder.lifecycles)
		boundaries, listed := t.finalize()
		missed := t.pruner.missed(t, listed)
		if len(missed) == 0 {
			return t.jobs(listed, collectorStarts(boundaries), live), notes, nil
		}
		for _, id := range missed {
			pinned[id] = true
		}
	}
}

package directory

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// JobBefore returns the ID of the job that ran before job, or "" if there was none.
func (s Source) JobBefore(ctx context.Context, job string) (string, error) {
	all, done, err := s.open()
	if err != nil {
		return "", err
	}
	defer done()
	f := s.newBoundaryFinder()
	boundaries, err := f.findBackward(ctx, all, func(boundaries []jobBoundary) bool {
		jobs := jobStarts(boundaries)
		return f.canStop(jobs, indexOfJob(jobs, job)-1)
	})
	jobs := jobStarts(boundaries)
	i := indexOfJob(jobs, job)
	if err != nil || i <= 0 {
		return "", err
	}
	return jobs[i-1].id, nil
}

// indexOfJob returns the index of a job in boundaries, which must end with the newest boundary. The result is negative if
// the job is absent.
func indexOfJob(boundaries []jobBoundary, job string) int {
	switch job {
	case "last":
		return len(boundaries) - 1
	case "previous":
		return len(boundaries) - 2
	case source.UnattributedJobID: // also matches a job whose ID is known only from an entry or its run IDs
		return slices.IndexFunc(boundaries, func(b jobBoundary) bool { return b.startDeleted })
	}
	return slices.IndexFunc(boundaries, func(b jobBoundary) bool { return strings.EqualFold(b.id, job) })
}

// receivesStartRecords reports whether the log's handler writes collector start records. If so, a log without one has lost
// it to retention or has yet to receive it, and so holds a single job. Without recorded handlers, it guesses from the oldest
// file.
func (s Source) receivesStartRecords(ctx context.Context, all []logfile.File) bool {
	if _, known := layout.ReadHandlers(s.Dir); known {
		return s.Handler.Path == s.Name && s.Handler.Filter == ""
	}
	unfiltered := false
	_ = all[0].EachRecord(ctx, 0, contextScanBytes, func(line []byte) { // the file was just read, so errors are ignored
		level, _ := jsonline.ScanLevel(line)
		unfiltered = unfiltered || record.Level(level) <= record.Info
	})
	return unfiltered && all[0].ActiveHandle == nil && all[0].Generation != 1
}

// Job returns a single job with its status. It reads backwards from the end of the log only as far as the job's start.
func (s Source) Job(ctx context.Context, job string) (source.Job, error) {
	e := s.readLiveness()
	scope, err := s.scopeOf(ctx, job)
	if err != nil {
		return source.Job{}, err
	}
	scope.finder.decodeLifecycle(scope.id)
	e.addBufferedTo(scope.finder.lifecycles)
	j := source.Job{ID: scope.id, Dir: s.Dir, Started: scope.start.started}
	e.fillJob(&j, scope.start, collectorStarts(scope.boundaries), scope.finder.lifecycles[scope.id], time.Time{})
	return j, nil
}

func (s Source) scopeOf(ctx context.Context, job string) (jobScope, error) {
	all, done, err := s.open()
	if err != nil {
		return jobScope{}, err
	}
	defer done()
	return s.findJob(ctx, all, job)
}

// JobID implements [source.JobIndex].
func (s Source) JobID(ctx context.Context, job string) (string, error) {
	scope, err := s.scopeOf(ctx, job)
	return scope.id, err
}

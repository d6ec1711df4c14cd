package directory

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
)

// A jobRange is a range of one run's seqs that belong to one job.
type jobRange struct {
	first, last uint64
	tally       *jobTally // its Job is known once all records are counted
}

// Fingerprint returns a text that changes when the source gets records.
func (s Source) Fingerprint(ctx context.Context) (string, error) {
	info, err := os.Stat(s.Path)
	if err != nil {
		return "", nil // it is being rotated, or not written yet
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano()), nil
}

// JobRanges returns the source's ranges, not yet ordered.
func (s Source) JobRanges(ctx context.Context) (source.JobTable, error) {
	tallies := s.newJobTallies()
	tallies.ranges = map[string][]jobRange{}
	_, err := tallies.countIndex(ctx)
	if err != nil && !errors.Is(err, source.ErrNoLog) {
		return nil, err
	}
	tallies.finalize() // finds the job of the early records
	table := make(source.JobTable, len(tallies.ranges))
	for run, ranges := range tallies.ranges {
		for _, r := range ranges {
			byMaster := tallies.finder.lifecycles[r.tally.Job].App != ""
			table[run] = append(table[run], source.RunRange{First: r.first, Last: r.last, Job: r.tally.Job, ByMaster: byMaster})
		}
	}
	return table, nil
}

// spanOfJobField returns the span of the one job that the filter's job field requires, or else the whole log.
func (r *reader) spanOfJobField(ctx context.Context, all []logfile.File) span {
	if id := r.Filter.Expr.RequiredJob(); id != "" && r.Wait == nil && r.ContextRecords == 0 {
		if scope, err := r.source.findJob(ctx, all, id); err == nil && scope.id == id {
			// The field assigns the runs that name no job by position, so their times rule out no zone.
			scope.leaderPeriods = [][2]string{{}}
			scope.skipper = skipper{index: scope.finder.index, job: &scope}
			return scope.span
		}
	}
	return fullSpan(all)
}

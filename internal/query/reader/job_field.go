package reader

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// The derived field wire.JobField is the job under which Jobs counts a record. A run and a seq identify a record, and the
// index has each run's seqs by zone, so deriving the field needs only the line and not its position.

// A jobRange is a range of one run's seqs that belong to one job.
type jobRange struct {
	first, last uint64
	tally       *jobTally // its Job is known once all records are counted
}

// A runRange is a jobRange whose job is known.
type runRange struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	Job   string `json:"job"`
}

// A jobTable has the ranges of each run, ordered by their first seqs.
type jobTable map[string][]runRange

func (t jobTable) find(run []byte, seq uint64) (job string, found bool) {
	ranges := t[string(run)]
	begun := ranges[:sort.Search(len(ranges), func(i int) bool { return ranges[i].First > seq })]
	for _, r := range slices.Backward(begun) { // ranges overlap if a run has returned to a directory
		if seq <= r.Last || r.Job == string(wire.JobOf(run)) {
			return r.Job, true
		}
	}
	return "", false
}

// A jobLookup maps records to jobs. It rebuilds its table when it meets a record that the table lacks.
type jobLookup struct {
	log   *Log
	table atomic.Pointer[jobTable]

	mu          sync.Mutex
	fingerprint string // the sizes and modification times of the active files before table was built
}

func newJobLookup(l *Log) *jobLookup {
	j := &jobLookup{log: l}
	j.table.Store(&jobTable{})
	return j
}

func (j *jobLookup) jobOf(ctx context.Context, tail jsonline.Trailer) string {
	job, found := j.table.Load().find(tail.Run, tail.Seq)
	if !found && tail.Seq > 0 && !isExternalRun(tail) {
		_ = j.rebuildIfChanged(ctx) // the search reports the same error
		job, _ = j.table.Load().find(tail.Run, tail.Seq)
	}
	return job
}

// isExternalRun reports whether newExternalParser generated a record's identity. Such a run ID is hexadecimal, which a real one is
// only by rare chance.
func isExternalRun(tail jsonline.Trailer) bool {
	return string(tail.App) == ExternalApp && len(bytes.Trim(tail.Run, "0123456789abcdef")) == 0
}

// rebuildIfChanged rebuilds the table if the log has changed.
func (j *jobLookup) rebuildIfChanged(ctx context.Context) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	sources := j.log.nativeSources()
	files := ""
	for _, s := range sources {
		fingerprint, err := s.fingerprint(ctx)
		if err != nil {
			return err
		}
		files += fingerprint + "\n"
	}
	if files == j.fingerprint {
		return nil
	}
	j.fingerprint = files
	table := jobTable{}
	for _, s := range sources {
		more, err := s.readJobRanges(ctx)
		if err != nil {
			return err
		}
		for run, ranges := range more {
			table[run] = append(table[run], ranges...)
		}
	}
	for _, ranges := range table {
		slices.SortStableFunc(ranges, func(a, b runRange) int { return cmp.Compare(a.First, b.First) })
	}
	j.table.Store(&table)
	return nil
}

// fingerprint returns a text that changes when the source gets records.
func (s Source) fingerprint(ctx context.Context) (string, error) {
	if s.isRemote() {
		return callFor[string](ctx, s, callFingerprint, "")
	}
	info, err := os.Stat(s.Path)
	if err != nil {
		return "", nil // it is being rotated, or not written yet
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano()), nil
}

// readJobRanges returns the source's ranges, not yet ordered.
func (s Source) readJobRanges(ctx context.Context) (jobTable, error) {
	if s.isRemote() {
		return callFor[jobTable](ctx, s, callJobRanges, "")
	}
	tallies := s.newJobTallies()
	tallies.ranges = map[string][]jobRange{}
	_, err := tallies.count(ctx)
	if err != nil && !errors.Is(err, ErrNoLog) {
		return nil, err
	}
	tallies.finalize() // finds the job of the early records
	table := make(jobTable, len(tallies.ranges))
	for run, ranges := range tallies.ranges {
		for _, r := range ranges {
			table[run] = append(table[run], runRange{r.first, r.last, r.tally.Job})
		}
	}
	return table, nil
}

// nativeSources returns the sources that logbraid wrote.
func (l *Log) nativeSources() []Source {
	return slices.DeleteFunc(slices.Clone(l.sources), func(s Source) bool { return s.external })
}

// AttachJobResolver sets JobOf in a filter that uses the job field. Every search does this itself; it is exported for a caller that
// does its own matching.
func (l *Log) AttachJobResolver(ctx context.Context, f filter.Filter) (filter.Filter, error) {
	if f.JobOf != nil || !f.UsesJob() {
		return f, nil
	}
	j := newJobLookup(l)
	detached := context.WithoutCancel(ctx) // a PagingCache keeps the filter for further requests
	f.JobOf = func(line []byte) string {
		tail, _ := jsonline.ScanTrailer(line)
		return j.jobOf(detached, tail)
	}
	return f, j.rebuildIfChanged(ctx)
}

// fastJobResolver returns a cheaper JobOf that distinguishes jobs for a note. It uses the index only for a run ID that names no
// job.
func (l *Log) fastJobResolver(ctx context.Context) filter.JobResolver {
	j := newJobLookup(l)
	return func(line []byte) string {
		tail, _ := jsonline.ScanTrailer(line)
		if job := wire.JobOf(tail.Run); len(job) > 0 {
			return string(job)
		}
		return j.jobOf(ctx, tail)
	}
}

// spanOfJobField returns the span of the one job that the filter's job field requires, or else the whole log.
func (r *reader) spanOfJobField(ctx context.Context, all []logFile) span {
	if id := r.Filter.Expr.RequiredJob(); id != "" && r.wait == nil && r.ContextRecords == 0 {
		if scope, err := r.source.findJob(ctx, all, id); err == nil && scope.id == id {
			// The field assigns the runs that name no job by position, so their times rule out no zone.
			scope.leaderPeriods = [][2]string{{}}
			scope.skipper = skipper{index: scope.finder.index, job: &scope}
			return scope.span
		}
	}
	return fullSpan(all)
}

// withJobField returns a sink that adds the field to each record before out gets it.
func (s resultSink) withJobField(jobOf filter.JobResolver) resultSink {
	var line []byte
	with := s
	with.show = func(f Result) error {
		if f.Line != nil {
			line = jobOf.AppendWithJob(line[:0], f.Line)
			f.Line = line
		}
		return s.show(f)
	}
	if s.newBatch != nil {
		with.newBatch = func() Batch { return &jobFieldBatch{Batch: s.newBatch(), jobOf: jobOf} }
	}
	return with
}

type jobFieldBatch struct {
	Batch
	jobOf filter.JobResolver
	line  []byte
}

func (b *jobFieldBatch) Add(line []byte) bool {
	b.line = b.jobOf.AppendWithJob(b.line[:0], line)
	return b.Batch.Add(b.line)
}

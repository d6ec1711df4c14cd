package directory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// Jobs that share a directory write concurrently. A record whose run ID names a job belongs to that job, wherever it is in
// the log. Any other record belongs to the job whose collector wrote it, even if it was recovered from an earlier job's
// buffer or crash file.

// A jobScope determines which records belong to a job.
type jobScope struct {
	span
	id           string
	hasOtherJobs bool // the span may have records of other jobs
	// leaderPeriods are the [start, end) times during which the job's own collector ran, formatted as in a line; "" means no
	// limit. They are times because a filter sees only a line, not its position.
	leaderPeriods [][2]string
	isLater       func(job string) bool // nil unless the scope goes on into later jobs

	start      jobBoundary   // has no time if the job's start is not in the files
	boundaries []jobBoundary // at least the job's own boundary and the later ones
	finder     *boundaryFinder
}

func (j *jobScope) extendToLogEnd() { j.to = fullSpan(j.files).to }

// indexedSpan returns the span, with the zone summaries that were loaded to find the job.
func (j jobScope) indexedSpan() span {
	j.skipper.index = j.finder.index
	return j.span
}

func (j jobScope) ownsLine(line []byte) bool {
	tail, _ := jsonline.ScanTrailer(line)
	if job := wire.JobOf(tail.Run); len(job) > 0 {
		return j.includes(string(job))
	}
	t := line[len(jsonline.HeadOpen):][:jsonline.TimeLen]
	whileLeader := slices.ContainsFunc(j.leaderPeriods, func(in [2]string) bool {
		return string(t) >= in[0] && (in[1] == "" || string(t) < in[1])
	})
	if whileLeader || string(tail.Run) == j.id {
		return true
	}
	byCollector := string(tail.App) == wire.OwnLogger && string(tail.Worker) == wire.CollectorWorkerName
	return byCollector && j.includes(string(tail.Run)) // a collector's run is the ID of its job
}

func (j jobScope) includes(job string) bool {
	return job == j.id || j.isLater != nil && j.isLater(job)
}

// mayBeIn reports whether ownsLine can be true for a record of a zone. It ignores later jobs.
func (j *jobScope) mayBeIn(z *timeindex.Summary) bool {
	return slices.ContainsFunc(z.Jobs, func(s timeindex.JobCounts) bool {
		if s.Job != "" {
			return s.Job == j.id
		}
		return s.Runs.Has(j.id) ||
			slices.ContainsFunc(j.leaderPeriods, func(in [2]string) bool {
				return !timeindex.Period{Since: in[0], Until: in[1]}.Excludes(z.Bounds)
			})
	})
}

// jobStarts returns the boundaries at which jobs begin: the first of each job, ignoring takeovers.
func jobStarts(boundaries []jobBoundary) []jobBoundary {
	jobs := make([]jobBoundary, 0, len(boundaries))
	seen := make(map[string]bool, len(boundaries))
	for _, b := range boundaries {
		if b.kind != kindTookOver && !seen[b.id] {
			jobs = append(jobs, b)
			seen[b.id] = true
		}
	}
	return jobs
}

// findJob locates a job in the source's files.
func (s Source) findJob(ctx context.Context, all []logfile.File, job string) (jobScope, error) {
	f := s.newBoundaryFinder()
	boundaries, err := f.findBackward(ctx, all, func(boundaries []jobBoundary) bool {
		if indexOfJob(boundaries, job) < 0 { // a cheap check before calling jobStarts
			return false
		}
		jobs := jobStarts(boundaries)
		return f.canStop(jobs, indexOfJob(jobs, job))
	})
	found := jobScope{
		span:         fullSpan(all),
		id:           strings.ToUpper(job),
		hasOtherJobs: len(f.lastZoneEnds) > 0,
		boundaries:   boundaries,
		finder:       f,
	}
	found.start.id = found.id
	jobs := jobStarts(boundaries)
	i := indexOfJob(jobs, job)
	if err != nil || i < 0 {
		if _, named := f.lastZoneEnds[found.id]; named && err == nil { // its start is not in the files
			return found, nil
		}
		return found, cmp.Or(err, source.NoJobError(job))
	}
	found.id = jobs[i].id
	found.from = jobs[i].at
	found.start = jobs[i]
	if jobs[i].mayBeLate {
		found.from = position{}
	} else {
		boundaries = boundaries[slices.Index(boundaries, jobs[i]):]
	}
	found.setBounds(jobs[i], boundaries, f.lastZoneEnds[found.id])
	if job == "last" && found.id == source.UnattributedJobID && !s.receivesStartRecords(ctx, all) {
		return found, fmt.Errorf("%s does not show where jobs begin, since it does not get the collector's start record; use --since",
			s.Path)
	}
	return found, nil
}

// setBounds sets the job's end and leaderPeriods. boundaries are the job's own boundary and the later ones, and last is the
// end of the last zone with a run ID that names the job.
func (j *jobScope) setBounds(jobStart jobBoundary, boundaries []jobBoundary, last position) {
	collectors := slices.DeleteFunc(slices.Clone(boundaries), func(b jobBoundary) bool { return !isCollectorStart(b) })
	if jobStart.kind == kindStarted && len(collectors) > 1 && !collectors[1].at.before(last) {
		j.to = collectors[1].at
		j.leaderPeriods = [][2]string{{}}
		return
	}
	for i, b := range collectors {
		if b.id != j.id {
			continue
		}
		var in [2]string
		if b != jobStart {
			in[0] = b.started.UTC().Format(jsonline.TimeLayout)
		}
		if i+1 < len(collectors) {
			in[1] = collectors[i+1].started.UTC().Format(jsonline.TimeLayout)
		}
		j.leaderPeriods = append(j.leaderPeriods, in)
	}
	j.hasOtherJobs = j.hasOtherJobs || jobStart.kind == kindJoined
}

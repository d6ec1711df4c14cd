package directory

import (
	"cmp"
	"context"
	"hash/maphash"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// jobTallies count a log's records by job, from its beginning.
type jobTallies struct {
	finder      *boundaryFinder
	boundaries  []jobBoundary
	byID        map[string]*jobTally
	leader      *jobTally // the job whose collector is writing
	firstLeader *jobTally // the leader before the first collector's boundary
	zoneCount   int64     // how many were added, which serves as the position
	seed        maphash.Seed

	ranges map[string][]jobRange // by run; nil unless requested

	pruner         jobPruner
	forgotten      *jobTally // the entry in byID of each forgotten job
	forgottenCount int
}

func (s Source) newJobTallies() *jobTallies {
	early := new(jobTally)
	return &jobTallies{
		finder:      s.newBoundaryFinder(),
		byID:        map[string]*jobTally{},
		leader:      early,
		firstLeader: early,
		seed:        maphash.MakeSeed(),
		forgotten:   new(jobTally),
	}
}

// countIndex counts the source's jobs from the index. The notes describe what could not be read.
//
// The strings of a summary share the memory of its whole cache file, so those that are kept are cloned.
func (t *jobTallies) countIndex(ctx context.Context) (notes []string, err error) {
	return t.count(ctx, func(ctx context.Context, req source.Request, out source.Sink) error {
		r := &reader{source: t.finder.source, Emitter: emit.New(req, out), jobsSince: t.pruner.Since}
		r.visitFile = func(p logfile.File) error {
			return t.finder.index.walkForward(ctx, p, func(z *timeindex.Summary) {
				t.add(z)
				out.Skipped.MoveFrom(&source.SkipCounts{Invalid: z.InvalidLines, TooLong: z.TooLongLines})
			})
		}
		return r.readExisting(ctx)
	})
}

// count counts the records that read shows, and returns its notes.
func (t *jobTallies) count(
	ctx context.Context, read func(context.Context, source.Request, source.Sink) error,
) (notes []string, err error) {
	var damage source.SkipCounts
	counter := new(timeindex.Summarizer)
	req := source.Request{SkipValidation: true}
	err = read(ctx, req, source.Sink{Skipped: &damage, Show: func(f source.Result) error {
		if f.Notice != "" {
			notes = append(notes, f.Notice)
		} else {
			t.addLine(counter, f.Line)
		}
		return nil
	}})
	t.add(counter.Take(0, 0, nil))
	return append(notes, damage.Notes()...), err
}

// addLine counts a record without the index. A pipe may carry lifecycle records, each of which forms its own zone.
func (t *jobTallies) addLine(summarizer *timeindex.Summarizer, line []byte) {
	if !outcome.MayBeJobLifecycle(line) {
		summarizer.Add(line)
		return
	}
	t.add(summarizer.Take(0, 0, nil))
	summarizer.Add(line)
	z := summarizer.Take(0, 0, nil)
	z.BoundaryLine = string(line)
	t.add(z)
}

func (t *jobTallies) add(z *timeindex.Summary) {
	begin, end := position{offset: t.zoneCount}, position{offset: t.zoneCount + 1}
	t.zoneCount++
	t.finder.addSummary(z, begin, end, t.leader == t.firstLeader)
	r, isLifecycle := outcome.ParseJobLifecycle([]byte(z.BoundaryLine))
	if isLifecycle {
		r.Run = strings.Clone(r.Run)
		t.finder.lifecycles.add(r)
		t.addBoundaries(t.finder.addLifecycle(r, begin))
	}
	for _, counts := range z.Jobs {
		tally := t.tallyFor(counts.Job)
		if tally == t.forgotten {
			continue
		}
		if t.ranges != nil {
			t.addRanges(counts.Runs, tally)
		}
		// A job's counts include its start record, once, but not its end record. They are thus the same whichever version
		// wrote the log.
		starts := isLifecycle && r.Msg == wire.MsgJobStarted
		ends := isLifecycle && r.Msg == wire.MsgJobEnded
		if repeated := starts && tally.hasStart; !repeated && !ends {
			tally.add(counts, t.seed)
		}
		tally.hasStart = tally.hasStart || starts
	}
	t.addBoundaries(t.finder.resolveAnchors(z, end))
	if isLifecycle && r.Msg != wire.MsgJobStarted && r.Msg != wire.MsgCollectorStarted {
		t.pruner.jobEnded(t, wire.JobOfLifecycleRun(r.Run))
	}
}

// forget frees all that is known of a job, except its boundaries.
func (t *jobTallies) forget(id string) {
	t.byID[id] = t.forgotten
	t.forgottenCount++
	delete(t.finder.lifecycles, id)
	if !t.finder.hasEntry(id) {
		delete(t.finder.lastZoneEnds, id)
	}
}

func (t *jobTallies) isForgotten(id string) bool { return t.byID[id] == t.forgotten }

func (t *jobTallies) addRanges(runs timeindex.RunList, tally *jobTally) {
	for run := range runs.All() {
		ranges := t.ranges[run.ID]
		if n := len(ranges) - 1; n >= 0 && ranges[n].tally == tally {
			ranges[n].first, ranges[n].last = min(ranges[n].first, run.MinSeq), max(ranges[n].last, run.MaxSeq)
		} else {
			t.ranges[run.ID] = append(ranges, jobRange{run.MinSeq, run.MaxSeq, tally})
		}
	}
}

func (t *jobTallies) addBoundaries(boundaries []jobBoundary) {
	for _, b := range boundaries {
		t.boundaries = append(t.boundaries, b)
		if isCollectorStart(b) {
			t.leader = t.ensureTally(b.id)
		}
	}
}

func (t *jobTallies) ensureTally(id string) *jobTally {
	if t.byID[id] == nil {
		t.byID[id] = new(jobTally)
		t.byID[id].Job = id
	}
	return t.byID[id]
}

// tallyFor returns the tally for records whose run IDs name job, which is "" if they name none.
func (t *jobTallies) tallyFor(job string) *jobTally {
	if job == "" {
		return t.leader
	}
	if tally := t.byID[job]; tally != nil {
		return tally
	}
	job = strings.Clone(job)
	if !t.finder.hasEntry(job) && t.leader != t.firstLeader {
		// A placeholder for a job whose start is not in the files.
		t.boundaries = append(t.boundaries, jobBoundary{id: job, kind: kindJoined})
	}
	return t.ensureTally(job)
}

// finalize returns all boundaries, and one boundary per job in start order. Call it after all records have been added.
func (t *jobTallies) finalize() (boundaries, jobs []jobBoundary) {
	boundaries = t.finder.addMissing(t.boundaries)
	// The early records belong to the last collector that started before them.
	for _, b := range boundaries {
		if len(t.boundaries) > 0 && b == t.boundaries[0] {
			break
		}
		if isCollectorStart(b) {
			t.firstLeader.Job = b.id
		}
	}
	t.ensureTally(t.firstLeader.Job).Add(t.firstLeader.JobCounts)
	t.ensureTally(t.firstLeader.Job).workers.merge(t.firstLeader.workers)
	// A job is listed at its first real start or, if it has none, at its first boundary.
	isStart := func(b jobBoundary) bool { return b.kind != kindTookOver && !b.started.IsZero() }
	begins := make(map[string]bool, len(boundaries)) // has the jobs that are not listed yet
	for _, b := range boundaries {
		begins[b.id] = begins[b.id] || isStart(b)
	}
	jobs = make([]jobBoundary, 0, len(begins))
	for _, b := range boundaries {
		if hasStart, unlisted := begins[b.id]; unlisted && (!hasStart || isStart(b)) {
			jobs = append(jobs, b)
			delete(begins, b.id)
		}
	}
	return boundaries, jobs
}

// jobs returns the listed jobs that are not forgotten. It consumes the tallies.
func (t *jobTallies) jobs(listed, collectors []jobBoundary, live liveness) []source.Job {
	jobs := make([]source.Job, 0, max(0, len(listed)-t.forgottenCount))
	e := t.finder.source.readEvidence()
	for i, b := range listed {
		if t.isForgotten(b.id) {
			continue
		}
		tally := t.ensureTally(b.id)
		l := t.finder.lifecycles[b.id]
		j := tally.job(t.finder.source.Dir, b)
		live.fillJob(&j, b, collectors, l, timeOf(tally.LastOutputTime))
		j.Number = i + 1
		j.StartApp = l.App
		j.Partial = t.lacksFirstRecords(b, e)
		jobs = append(jobs, j)
		t.forget(b.id)
	}
	return jobs
}

// lacksFirstRecords reports whether a job began before the oldest record of the files. A job with an entry may never have written a
// start record to them, so the journal decides.
func (t *jobTallies) lacksFirstRecords(b jobBoundary, e evidence) bool {
	switch {
	case t.finder.source.External:
		return false
	case !t.finder.hasEntry(b.id):
		return b.startDeleted
	}
	return !t.finder.anchorFound[b.id] && !t.byID[b.id].hasStart && e.hasExpiredSince(b.started)
}

// A jobTally counts the records of one job.
type jobTally struct {
	timeindex.JobCounts
	hasStart bool
	deaths   outcome.UnreportedDeaths[struct{}]
	workers  workerSet
}

func (t *jobTally) add(counts timeindex.JobCounts, seed maphash.Seed) {
	counts.FirstTime = strings.Clone(counts.FirstTime)
	counts.NewestTime = strings.Clone(counts.NewestTime)
	counts.LastOutputTime = strings.Clone(counts.LastOutputTime)
	t.Add(counts)
	for _, p := range counts.ProcessExits {
		p.Run = strings.Clone(p.Run)
		if _, replaces := t.deaths.Add(p, struct{}{}); replaces {
			t.Errors--
		}
	}
	for run := range counts.Runs.All() {
		if run.App != wire.OwnLogger {
			t.workers.add(seed, run.App, run.Worker)
		}
	}
}

func (t *jobTally) job(dir string, b jobBoundary) source.Job {
	j := source.Job{
		ID: b.id, Dir: dir, Started: cmp.Or(b.started, timeOf(t.FirstTime)), Ended: timeOf(t.NewestTime),
		Records: t.Records, Warnings: t.Warnings, Errors: t.Errors, Workers: len(t.workers.hashes.sorted()), Apps: []string{},
	}
	j.Apps = append(j.Apps, t.workers.apps.sorted()...)
	return j
}

// timeOf parses a record's time. It returns the zero time for "".
func timeOf(text string) (t time.Time) {
	_ = t.UnmarshalText([]byte(text))
	return t
}

package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// ErrNoJob comes when the log does not have the job that is asked for.
var ErrNoJob = errors.New("no such job")

// A Job is one start of a master or collector, with what was written until the next. Of jobs that share a
// directory, each has the records of its own workers.
type Job struct {
	Number   int       `json:"number"` // 1 is the oldest that is still in the files
	ID       string    `json:"id"`     // stays the same when older files are deleted
	Dir      string    `json:"dir"`
	Started  time.Time `json:"started"`
	Ended    time.Time `json:"ended"`   // without an end record, the newest time among its records
	Records  uint64    `json:"records"` // without its end record
	Warnings uint64    `json:"warnings"`
	Errors   uint64    `json:"errors"` // and worse
	Workers  int       `json:"workers"`
	Apps     []string  `json:"apps"`

	Command string `json:"command,omitempty"`
	Label   string `json:"label,omitempty"` // see Title
	Host    string `json:"host,omitempty"`
	Cwd     string `json:"cwd,omitempty"`
	JobEnding
	DurationMS int64 `json:"duration_ms"` // of a running job so far; of another without an end record, until Ended

	goneBy time.Time // the latest time at which it may have run
	app    string    // of its start record
}

// Jobs lists the log's jobs, oldest first. note, unless nil, learns what could not be read.
func (l *Log) Jobs(ctx context.Context, note func(string)) ([]Job, error) {
	jobs, err := jobsOf(l.sources, func(s Source) ([]Job, error) {
		jobs, notes, err := s.jobs(ctx)
		for i := 0; note != nil && i < len(notes); i++ {
			note(notes[i])
		}
		return jobs, err
	})
	for i := range jobs {
		jobs[i].Number = i + 1
	}
	return jobs, err
}

// jobsOf merges the jobs of several sources, oldest first.
func jobsOf(sources []Source, list func(Source) ([]Job, error)) ([]Job, error) {
	jobs, places := []Job{}, map[string]int{}
	for _, s := range sources {
		more, err := list(s)
		if err != nil {
			return nil, err
		}
		for _, j := range more {
			if i, known := places[j.ID]; !known || j.ID == earlierJob {
				places[j.ID], jobs = len(jobs), append(jobs, j)
			} else if j.knowsMore(jobs[i]) {
				jobs[i] = j
			}
		}
	}
	if len(sources) > 1 {
		slices.SortStableFunc(jobs, func(a, b Job) int { return a.Started.Compare(b.Started) })
	}
	return jobs, nil
}

// knowsMore compares a job in a directory and in its copy. A copy that was made during the job has only a part of it, and
// neither its end nor its lock.
func (j Job) knowsMore(other Job) bool {
	rank := func(s Status) int { return -slices.Index([]Status{Running, Died, Unknown}, s) }
	return cmp.Or(cmp.Compare(rank(j.Status), rank(other.Status)), cmp.Compare(j.Records, other.Records)) > 0
}

func (s Source) jobs(ctx context.Context) (jobs []Job, notes []string, err error) {
	e := s.evidence()
	tallies, notes, err := s.tally(ctx, false)
	if err != nil {
		return nil, nil, err
	}
	finder := tallies.finder
	e.addWaiting(finder.lives)
	marks, listed := tallies.list()
	if tallies.byID[tallies.unled] == nil {
		finder.lives[earlierJob] = finder.lives[tallies.unled]
	}
	collectors := collectorsOf(marks, earlierJob)
	for _, m := range listed {
		tally := tallies.tally(m.id)
		j := tally.job(s.Dir, m)
		e.describe(&j, m, collectors, finder.lives[m.id], timeOf(tally.LastOutput))
		j.app = finder.lives[m.id].App
		jobs = append(jobs, j)
	}
	return jobs, notes, err
}

// JobBefore names the job that ran before another in the same directory; "" stands for the last. The error is [ErrNoJob] if
// there was none.
func (l *Log) JobBefore(ctx context.Context, job string) (string, error) {
	req := Request{Job: cmp.Or(job, "last")}
	sources, err := l.withJob(ctx, &req)
	if err != nil {
		return "", err
	}
	for _, s := range sources {
		if s.foreign {
			continue
		}
		all, done, err := s.open()
		if err != nil {
			return "", err
		}
		f := s.newMarkFinder()
		marks, err := f.marksBack(ctx, all, func(marks []mark) bool {
			jobs := jobMarks(marks)
			return f.settled(jobs, pick(jobs, req.Job)-1)
		})
		done()
		marks = jobMarks(marks)
		switch i := pick(marks, req.Job); {
		case err != nil:
			return "", err
		case i > 0 && req.Job == "last":
			return "previous", nil
		case i > 0:
			return marks[i-1].id, nil
		}
	}
	return "", fmt.Errorf("%w: none ran before %s", ErrNoJob, req.Job)
}

func noJob(name string) error {
	reason := program.Hint(`must be last, previous, or a number or ID that "logbraid jobs" lists`)
	if name == "previous" {
		reason = "the log has no earlier job"
	}
	return fmt.Errorf("%w: %w", ErrNoJob, problem.Problem{Setting: "--job", Value: name, Reason: reason})
}

// withJob returns the sources that have the request's job, and replaces a job's number by its ID.
func (l *Log) withJob(ctx context.Context, req *Request) (sources []Source, err error) {
	if n, err := strconv.ParseUint(req.Job, 10, 24); err == nil { // an ID is longer
		id, err := l.numberedJob(ctx, int(n))
		if id == "" {
			return nil, cmp.Or(err, noJob(req.Job))
		}
		req.Job = id
	}
	if req.Job == "" || req.Job == "last" || len(l.sources) == 1 && (!l.Foreign() || req.Job == earlierJob) {
		return l.sources, nil
	}
	for _, s := range l.sources {
		if s.foreign {
			continue
		}
		if _, err := s.scopeOf(ctx, req.Job); err == nil {
			sources = append(sources, s)
		} else if !errors.Is(err, ErrNoJob) {
			return nil, err
		}
	}
	if sources == nil {
		return nil, noJob(req.Job)
	}
	return sources, nil
}

// numberedJob returns the ID of a job, or "".
func (l *Log) numberedJob(ctx context.Context, n int) (string, error) {
	memory := new(indexMemory)
	if len(l.sources) == 1 {
		memory = cmp.Or(l.sources[0].memory, memory)
	}
	if id, known := memory.jobIDs.Load(n); known {
		return id.(string), nil
	}
	jobs, err := l.Jobs(ctx, nil)
	if err != nil || n == 0 || n > len(jobs) {
		return "", err
	}
	memory.jobIDs.Store(n, jobs[n-1].ID)
	return jobs[n-1].ID, nil
}

// pick returns the index of a job among the newest marks; less than 0 if it is not there.
func pick(marks []mark, job string) int {
	switch job {
	case "last":
		return len(marks) - 1
	case "previous":
		return len(marks) - 2
	case earlierJob: // also if a note has kept its ID
		return slices.IndexFunc(marks, func(m mark) bool { return m.id == earlierJob || m.deleted })
	}
	return slices.IndexFunc(marks, func(m mark) bool { return strings.EqualFold(m.id, job) })
}

// getsStarts reports whether a log without a start record has lost it to retention, or is yet to get it, and so holds one job.
func (s Source) getsStarts(ctx context.Context, all []part) bool {
	if _, noted := layout.ReadOutputs(s.Dir); noted {
		return s.Output.Path == s.Name && s.Output.Filter == ""
	}
	unfiltered := false
	_ = all[0].each(ctx, 0, near, func(line []byte, _, _ int64) { // it has just been read
		level, _ := jsonline.ScanLevel(line)
		unfiltered = unfiltered || record.Level(level) <= record.Info
	})
	return unfiltered && all[0].Active == nil && all[0].Generation != 1
}

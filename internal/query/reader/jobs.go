package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// ErrNoJob comes when the log does not have the job that is asked for.
var ErrNoJob = errors.New("no such job")

// A Job is what was written between one start of a master or collector and the next. Of jobs that share a
// directory, each has the records of its own workers.
type Job struct {
	Number   int       `json:"number"` // 1 is the oldest that is still in the files
	ID       string    `json:"id"`     // stays the same when older files are deleted
	Dir      string    `json:"dir"`
	Started  time.Time `json:"started"`
	Ended    time.Time `json:"ended"` // the newest time among its records
	Records  uint64    `json:"records"`
	Warnings uint64    `json:"warnings"`
	Errors   uint64    `json:"errors"` // and worse
	Workers  int       `json:"workers"`
	Apps     []string  `json:"apps"`
}

// Jobs reads the whole log and lists its jobs, oldest first. note, unless nil, learns what could not be read.
func (l *Log) Jobs(ctx context.Context, note func(string)) ([]Job, error) {
	jobs, places := []Job{}, map[string]int{}
	for _, s := range l.sources {
		more, notes, err := s.jobs(ctx)
		if err != nil {
			return nil, err
		}
		for i := 0; note != nil && i < len(notes); i++ {
			note(notes[i])
		}
		for _, j := range more {
			// A copy of a directory has the same jobs, but one that was made during a job has only a part of that.
			if i, known := places[j.ID]; !known || j.ID == earlierJob {
				places[j.ID], jobs = len(jobs), append(jobs, j)
			} else if j.Records > jobs[i].Records {
				jobs[i] = j
			}
		}
	}
	if len(l.sources) > 1 {
		slices.SortStableFunc(jobs, func(a, b Job) int { return a.Started.Compare(b.Started) })
	}
	for i := range jobs {
		jobs[i].Number = i + 1
	}
	return jobs, nil
}

func (s Source) jobs(ctx context.Context) (jobs []Job, notes []string, err error) {
	tallies := newJobTallies(s.newMarkFinder())
	notes, err = s.Alone().Scan(ctx, Request{}, func(line []byte) error {
		tallies.add(line)
		return nil
	}, func() (int, error) { return 0, nil })
	for _, m := range tallies.list() {
		jobs = append(jobs, tallies.tally(m.id).job(s.Dir, m))
	}
	return jobs, notes, err
}

// A jobTally counts the records of one job.
type jobTally struct {
	records, warnings, errors uint64

	first   time.Time
	newest  []byte
	workers map[[2]string]bool // app and name
	tail    jsonline.TailScanner
	run     string
}

func newJobTally() *jobTally { return &jobTally{workers: map[[2]string]bool{}} }

func (t *jobTally) add(line []byte) {
	head, _ := jsonline.ScanHead(line)
	t.records++
	if t.first.IsZero() {
		_ = t.first.UnmarshalText(head.Time) // or that of the next record
	}
	if string(head.Time) > string(t.newest) {
		t.newest = append(t.newest[:0], head.Time...)
	}
	if level := record.Level(head.Level); level == record.Warn {
		t.warnings++
	} else if level > record.Warn {
		t.errors++
	}
	if t.tail.Scan(line) && t.run != string(t.tail.Run) && string(t.tail.App) != wire.OwnLogger {
		t.run = string(t.tail.Run)
		t.workers[[2]string{string(t.tail.App), string(t.tail.Worker)}] = true
	}
}

// merge adds the records that precede t's.
func (t *jobTally) merge(before *jobTally) {
	t.records, t.warnings, t.errors = t.records+before.records, t.warnings+before.warnings, t.errors+before.errors
	t.first, t.newest = before.first, []byte(max(string(t.newest), string(before.newest)))
	maps.Copy(t.workers, before.workers)
}

func (t *jobTally) job(dir string, m mark) Job {
	j := Job{
		ID: m.id, Dir: dir, Started: cmp.Or(m.started, t.first),
		Records: t.records, Warnings: t.warnings, Errors: t.errors, Workers: len(t.workers), Apps: []string{},
	}
	if j.Ended.UnmarshalText(t.newest) != nil || j.Ended.Before(j.Started) {
		j.Ended = j.Started
	}
	for worker := range t.workers {
		j.Apps = append(j.Apps, worker[0])
	}
	slices.Sort(j.Apps)
	j.Apps = slices.Compact(j.Apps)
	return j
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
		reason = "the log holds no earlier job than the last"
	}
	return fmt.Errorf("%w: %w", ErrNoJob, problem.Problem{Setting: "--job", Value: name, Reason: reason})
}

// withJob returns the sources that have the request's job, and replaces a job's number by its ID.
func (l *Log) withJob(ctx context.Context, req *Request) (sources []Source, err error) {
	if n, err := strconv.ParseUint(req.Job, 10, 24); err == nil { // an ID is longer
		jobs, err := l.Jobs(ctx, nil)
		if err != nil || n == 0 || int(n) > len(jobs) {
			return nil, cmp.Or(err, noJob(req.Job))
		}
		req.Job = jobs[n-1].ID
	}
	if req.Job == "" || req.Job == "last" || len(l.sources) == 1 && (!l.Foreign() || req.Job == earlierJob) {
		return l.sources, nil
	}
	for _, s := range l.sources {
		if s.foreign {
			continue
		}
		all, done, err := s.open()
		if err != nil {
			return nil, err
		}
		_, err = s.findJob(ctx, all, req.Job)
		if done(); err == nil {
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

// pick returns the index of a job among the newest marks; less than 0 if it is not there.
func pick(marks []mark, job string) int {
	switch job {
	case "last":
		return len(marks) - 1
	case "previous":
		return len(marks) - 2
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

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

// ErrNoJob is returned when the log does not have the requested job.
var ErrNoJob = errors.New("no such job")

// A Job is one start of a master or collector, with the records written until the next start. If jobs share a directory,
// each has the records of its own workers.
type Job struct {
	Number   int       `json:"number"` // 1 is the oldest that is still in the files
	ID       string    `json:"id"`     // stays the same when older files are deleted
	Dir      string    `json:"dir"`
	Started  time.Time `json:"started"`
	Ended    time.Time `json:"ended"`   // without an end record, the newest time among its records
	Records  uint64    `json:"records"` // without its end record
	Warnings uint64    `json:"warnings"`
	Errors   uint64    `json:"errors"` // including more severe levels; a death counts once
	Workers  int       `json:"workers"`
	Apps     []string  `json:"apps"`

	Command string `json:"command,omitempty"`
	Label   string `json:"label,omitempty"` // see Title
	Host    string `json:"host,omitempty"`
	Cwd     string `json:"cwd,omitempty"`
	JobEnding
	DurationMS int64 `json:"duration_ms"` // so far for a running job; until Ended for any other without an end record

	goneBy time.Time // the latest time at which it may have been running
	app    string    // of its start record
}

// Title returns the command for display. That is the label, unless the command contains all of the label's words, as with
// --log-args.
func (j Job) Title() string {
	words := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, "'", " ")) }
	for _, word := range words(j.Label) {
		if word != "..." && !slices.Contains(words(j.Command), word) {
			return j.Label
		}
	}
	return j.Command
}

// Jobs lists the log's jobs, oldest first. Unless note is nil, it is called with a message for whatever could not be read.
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
		if len(jobs) == 0 && len(more) > 0 {
			jobs = more[:0] // merge in place
		}
		for _, j := range more {
			if i, known := places[j.ID]; !known || j.ID == earlierJob {
				places[j.ID], jobs = len(jobs), append(jobs, j)
			} else if j.isMoreComplete(jobs[i]) {
				jobs[i] = j
			}
		}
	}
	if len(sources) > 1 {
		slices.SortStableFunc(jobs, func(a, b Job) int { return a.Started.Compare(b.Started) })
	}
	return jobs, nil
}

// isMoreComplete reports whether j is a better description than other of the same job, found in a directory and in its copy.
// A copy made during the job has only part of its records, and neither its end record nor its lock.
func (j Job) isMoreComplete(other Job) bool {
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
	e.addWaiting(finder.lifecycles)
	marks, listed := tallies.list()
	collectors := collectorsOf(marks)
	jobs = make([]Job, 0, len(listed))
	for _, m := range listed {
		tally := tallies.tally(m.id)
		j := tally.job(s.Dir, m)
		e.describe(&j, m, collectors, finder.lifecycles[m.id], timeOf(tally.LastOutput))
		j.app = finder.lifecycles[m.id].App
		jobs = append(jobs, j)
	}
	return jobs, notes, err
}

// JobBefore returns the name of the job that ran before job in the same directory. An empty job means the last one. The
// error is [ErrNoJob] if there was none.
func (l *Log) JobBefore(ctx context.Context, job string) (string, error) {
	req := Request{Job: cmp.Or(job, "last")}
	sources, err := l.withJob(ctx, &req, false)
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
			return f.settled(jobs, indexOfJob(jobs, req.Job)-1)
		})
		done()
		marks = jobMarks(marks)
		switch i := indexOfJob(marks, req.Job); {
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
	reason := program.RewriteCommands(`must be last, previous, or a number or ID that "logbraid jobs" lists`)
	if name == "previous" {
		reason = "the log has no earlier job"
	}
	return fmt.Errorf("%w: %w", ErrNoJob, problem.Problem{Setting: "--job", Value: name, Reason: reason})
}

// withJob returns the sources that have the request's job, each as pickJob returns it, and replaces a job's number by its ID.
func (l *Log) withJob(ctx context.Context, req *Request, following bool) (sources []Source, err error) {
	if n, err := strconv.ParseUint(req.Job, 10, 24); err == nil { // an ID is too long to parse as such a number
		id, err := l.numberedJob(ctx, int(n))
		if id == "" {
			return nil, cmp.Or(err, noJob(req.Job))
		}
		req.Job = id
	}
	if req.Job == "" {
		return l.sources, nil
	}
	noChoice := req.Job == "last" || len(l.sources) == 1 && (!l.Foreign() || req.Job == earlierJob)
	for _, s := range l.sources {
		s, err := s.pickJob(ctx, *req, following)
		if err == nil && !noChoice {
			if s.foreign {
				continue
			}
			_, err = s.scopeOf(ctx, req.Job)
		}
		if err == nil {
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

// numberedJob returns the ID of job number n, or "" if there is none.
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

// indexOfJob returns the index of a job in marks, which must end with the newest mark. The result is negative if the job is
// absent.
func indexOfJob(marks []mark, job string) int {
	switch job {
	case "last":
		return len(marks) - 1
	case "previous":
		return len(marks) - 2
	case earlierJob: // also matches a job whose ID is known only from a note or its run IDs
		return slices.IndexFunc(marks, func(m mark) bool { return m.deleted })
	}
	return slices.IndexFunc(marks, func(m mark) bool { return strings.EqualFold(m.id, job) })
}

// receivesStartRecords reports whether the log's handler writes collector start records. If so, a log without one has lost
// it to retention or has yet to receive it, and so holds a single job. Without noted outputs, it guesses from the oldest
// file.
func (s Source) receivesStartRecords(ctx context.Context, all []part) bool {
	if _, noted := layout.ReadHandlers(s.Dir); noted {
		return s.Handler.Path == s.Name && s.Handler.Filter == ""
	}
	unfiltered := false
	_ = all[0].each(ctx, 0, contextWindow, func(line []byte, _, _ int64) { // the file was just read, so errors are ignored
		level, _ := jsonline.ScanLevel(line)
		unfiltered = unfiltered || record.Level(level) <= record.Info
	})
	return unfiltered && all[0].Active == nil && all[0].Generation != 1
}

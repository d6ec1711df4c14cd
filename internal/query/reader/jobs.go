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

	latestEnd time.Time // the latest time at which it may have been running
	app       string    // of its start record
	allApps   []string  // of its workers, where JobStatuses has narrowed Apps
}

// KnownApps returns Apps, and the workers' apps that JobStatuses has seen and left out of it. Names may repeat.
func (j Job) KnownApps() []string { return slices.Concat(j.Apps, j.allApps) }

// IsCollector reports whether the job only collects other programs' records: its start record has a command, but no app.
func (j Job) IsCollector() bool { return j.Command != "" && j.app == "" }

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

// Jobs lists the log's jobs, oldest first. Unless onNote is nil, it is called with a message for whatever could not be read.
func (l *Log) Jobs(ctx context.Context, onNote func(string)) ([]Job, error) {
	return l.JobsIn(ctx, JobWindow{}, onNote)
}

// JobsIn is Jobs for a caller that needs only some. They have the same numbers.
func (l *Log) JobsIn(ctx context.Context, w JobWindow, onNote func(string)) ([]Job, error) {
	return jobsOf(l.sources, func(s Source) ([]Job, error) {
		jobs, notes, err := s.readJobs(ctx, windowPerSource(w, l.sources))
		for i := 0; onNote != nil && i < len(notes); i++ {
			onNote(notes[i])
		}
		return jobs, err
	})
}

// jobsOf merges the jobs of several sources, oldest first.
func jobsOf(sources []Source, list func(Source) ([]Job, error)) ([]Job, error) {
	jobs := []Job{}
	indexByID := map[string]int{}
	for _, s := range sources {
		more, err := list(s)
		if err != nil || len(sources) == 1 {
			return more, err
		}
		for _, j := range more {
			if i, known := indexByID[j.ID]; !known || j.ID == unattributedJobID {
				indexByID[j.ID] = len(jobs)
				jobs = append(jobs, j)
			} else if j.isMoreComplete(jobs[i]) {
				jobs[i] = j
			}
		}
	}
	slices.SortStableFunc(jobs, func(a, b Job) int { return a.Started.Compare(b.Started) })
	for i := range jobs {
		jobs[i].Number = i + 1
	}
	return jobs, nil
}

// isMoreComplete reports whether j is a better description than other of the same job, found in a directory and in its copy.
// A copy made during the job has only part of its records, and neither its end record nor its lock.
func (j Job) isMoreComplete(other Job) bool {
	rank := func(s Status) int { return -slices.Index([]Status{Running, Died, Unknown}, s) }
	return cmp.Or(cmp.Compare(rank(j.Status), rank(other.Status)), cmp.Compare(j.Records, other.Records)) > 0
}

// JobBefore returns the name of the job that ran before job in the same directory. An empty job means the last one. The
// error is [ErrNoJob] if there was none.
func (l *Log) JobBefore(ctx context.Context, job string) (string, error) {
	req := Request{Job: cmp.Or(job, "last")}
	sources, err := l.sourcesWithJob(ctx, &req, false)
	if err != nil {
		return "", err
	}
	for _, s := range sources {
		if s.external {
			continue
		}
		switch id, err := s.jobBefore(ctx, req.Job); {
		case err != nil:
			return "", err
		case id != "" && req.Job == "last":
			return "previous", nil
		case id != "":
			return id, nil
		}
	}
	return "", fmt.Errorf("%w: none ran before %s", ErrNoJob, req.Job)
}

// jobBefore returns the ID of the job that ran before job, or "" if there was none.
func (s Source) jobBefore(ctx context.Context, job string) (string, error) {
	if s.isRemote() {
		return callFor[string](ctx, s, callJobBefore, job)
	}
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

func noJobError(name string, apps ...string) error {
	reason := program.RewriteCommands(`must be last, previous, or a number or ID that "logbraid jobs" lists`)
	if name == "previous" {
		reason = "the log has no earlier job"
		if len(apps) > 0 {
			reason += " of the app " + strings.Join(apps, ",")
		}
	}
	return fmt.Errorf("%w: %w", ErrNoJob, problem.Problem{Setting: "--job", Value: name, Reason: reason})
}

// sourcesWithJob returns the sources that have the request's job, each as resolveJobByApps returns it, and replaces a
// job's number by its ID.
func (l *Log) sourcesWithJob(ctx context.Context, req *Request, following bool) (sources []Source, err error) {
	if n, err := strconv.ParseUint(req.Job, 10, 24); err == nil { // an ID is too long to parse as such a number
		id, err := l.jobIDByNumber(ctx, int(n))
		if id == "" {
			return nil, cmp.Or(err, noJobError(req.Job))
		}
		req.Job = id
	}
	if req.Job == "" {
		return l.sources, nil
	}
	noChoice := req.Job == "last" || len(l.sources) == 1 && (!l.AllExternal() || req.Job == unattributedJobID)
	for _, s := range l.sources {
		s, err := s.resolveJobByApps(ctx, *req, following)
		if err == nil && !noChoice {
			if s.external {
				continue
			}
			_, err = s.resolveJobID(ctx, req.Job)
		}
		if err == nil {
			sources = append(sources, s)
		} else if !errors.Is(err, ErrNoJob) {
			return nil, err
		}
	}
	if sources == nil {
		return nil, noJobError(req.Job, req.JobApps...)
	}
	return sources, nil
}

// jobIDByNumber returns the ID of job number n, or "" if there is none.
func (l *Log) jobIDByNumber(ctx context.Context, n int) (string, error) {
	cache := new(indexCache)
	if len(l.sources) == 1 {
		cache = cmp.Or(l.sources[0].cache, cache)
	}
	if id, known := cache.jobIDs.Load(n); known {
		return id.(string), nil
	}
	jobs, err := l.Jobs(ctx, nil)
	if err != nil || n == 0 || n > len(jobs) {
		return "", err
	}
	cache.jobIDs.Store(n, jobs[n-1].ID)
	return jobs[n-1].ID, nil
}

// indexOfJob returns the index of a job in boundaries, which must end with the newest boundary. The result is negative if
// the job is absent.
func indexOfJob(boundaries []jobBoundary, job string) int {
	switch job {
	case "last":
		return len(boundaries) - 1
	case "previous":
		return len(boundaries) - 2
	case unattributedJobID: // also matches a job whose ID is known only from an entry or its run IDs
		return slices.IndexFunc(boundaries, func(b jobBoundary) bool { return b.startDeleted })
	}
	return slices.IndexFunc(boundaries, func(b jobBoundary) bool { return strings.EqualFold(b.id, job) })
}

// receivesStartRecords reports whether the log's handler writes collector start records. If so, a log without one has lost
// it to retention or has yet to receive it, and so holds a single job. Without recorded handlers, it guesses from the oldest
// file.
func (s Source) receivesStartRecords(ctx context.Context, all []logFile) bool {
	if _, known := layout.ReadHandlers(s.Dir); known {
		return s.Handler.Path == s.Name && s.Handler.Filter == ""
	}
	unfiltered := false
	_ = all[0].eachRecord(ctx, 0, contextScanBytes, func(line []byte) { // the file was just read, so errors are ignored
		level, _ := jsonline.ScanLevel(line)
		unfiltered = unfiltered || record.Level(level) <= record.Info
	})
	return unfiltered && all[0].ActiveHandle == nil && all[0].Generation != 1
}

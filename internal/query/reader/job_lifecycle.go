package reader

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Status is whether a job is running, or how it ended.
type Status string

// The statuses of a job.
const (
	Running Status = "running"
	OK      Status = "ok"
	Failed  Status = outcome.Failed // with an exit status other than 0, or an error
	Killed  Status = outcome.Killed // by a signal
	Ended   Status = "ended"        // it closed its log, and its exit status was never seen
	Died    Status = outcome.Died   // it is gone and wrote no end record
	Unknown Status = "unknown"      // the log has no lifecycle records for it, or the directory's state cannot be read
)

// IsFailure reports whether the job failed, was killed or died.
func (s Status) IsFailure() bool { return s == Failed || s == Killed || s == Died }

// OutcomeUnknown reports whether the job is over, and the log does not show whether it succeeded.
func (s Status) OutcomeUnknown() bool { return s == Ended || s == Unknown }

// A JobEnding is a job's status with the details from its end record.
type JobEnding struct {
	Status     Status `json:"status"`
	ExitStatus *int64 `json:"exit_status,omitempty"`
	Signal     string `json:"signal,omitempty"`
	Error      string `json:"error,omitempty"`
}

// Brief returns the status with the exit status or signal, such as "failed (4)".
func (e JobEnding) Brief() string {
	switch {
	case e.Status == Killed:
		return fmt.Sprintf("%s (%s)", e.Status, e.Signal)
	case e.Status == Failed && e.ExitStatus != nil:
		return fmt.Sprintf("%s (%d)", e.Status, *e.ExitStatus)
	}
	return string(e.Status)
}

// startInfo holds the fields of a job's start record.
type startInfo struct {
	Command string `json:"command,omitempty"`
	Label   string `json:"label,omitempty"`
	Host    string `json:"host,omitempty"`
	Cwd     string `json:"cwd,omitempty"`
	App     string `json:"app,omitempty"`
}

// field returns the field for a key of the start record, or nil.
func (s *startInfo) field(key string) *string {
	i := slices.Index([]string{"command", wire.JobLabelKey, "host", "cwd", "of_app"}, key)
	return []*string{nil, &s.Command, &s.Label, &s.Host, &s.Cwd, &s.App}[i+1]
}

// A lifecycle holds the data of a job's start and end records.
type lifecycle struct {
	startInfo
	fromEntry bool // startInfo is from an entry: the start record was filtered out or deleted, and the end record may be too

	end        JobEnding // Status is empty if there is no end record
	endedAt    time.Time
	durationMS *int64 // nil without an end record, or if a master found the job dead
}

// expectsEnd reports whether the log should receive an end record for the job. Older versions record neither a command nor
// an end.
func (l lifecycle) expectsEnd() bool { return l.Command != "" && !l.fromEntry }

// lifecycles maps job IDs to their lifecycles.
type lifecycles map[string]lifecycle

// add applies a lifecycle record. The records may be added in any order.
func (lc lifecycles) add(r record.Record) {
	id := wire.JobOfLifecycleRun(r.Run)
	e := outcome.Of(&r)
	l := lc[id]
	switch {
	case e.Scope == outcome.Job && (e.Failure != outcome.Died || l.end.Status == ""):
		status := Ended
		if e.ExitStatus != nil {
			status = OK
		}
		l.end = JobEnding{cmp.Or(Status(e.Failure), status), e.ExitStatus, e.Signal, e.Error}
		l.endedAt = r.Time
		l.durationMS = outcome.IntField(&r, "duration_ms")
	case l.expectsEnd():
	case r.Msg == wire.MsgJobStarted, r.Msg == wire.MsgCollectorStarted && id == r.Run:
		l.startInfo = startInfo{}
		l.fromEntry = false
		for key, value := range jsonline.Fields(r.Line) {
			if field := l.field(string(key)); field != nil && value[0] == '"' {
				*field = jsonline.Text(value)
			}
		}
	}
	lc[id] = l
}

// Matches reports whether the job has one of the filter's apps and may have run during its time range. It ignores the rest
// of the filter.
func (j Job) Matches(f filter.Filter) bool {
	if j.latestEnd.Before(f.Since) || !f.Until.IsZero() && !j.Started.Before(f.Until) {
		return false
	}
	apps := record.Filter{Apps: f.Apps}
	if len(j.Apps) == 0 {
		return apps.MatchIdentity("", "")
	}
	return slices.ContainsFunc(j.Apps, func(app string) bool { return apps.MatchIdentity(app, "") })
}

// JobStatuses returns the jobs that match a request's job, apps and time range, with their status, oldest first. The jobs have
// no numbers or counts, and only the app of their start record. The result is empty if the request selects records by
// anything else, or selects only fatal ones.
func (l *Log) JobStatuses(ctx context.Context, req Request) ([]Job, error) {
	if excludesJobStatuses(req.Filter) {
		return nil, nil
	}
	sources, err := l.sourcesWithJob(ctx, &req, false)
	if err != nil {
		return nil, err
	}
	sources = slices.DeleteFunc(slices.Clone(sources), func(s Source) bool { return s.external })
	jobs, err := jobsOf(sources, func(s Source) ([]Job, error) {
		if req.Job != "" {
			return s.readJob(ctx, req.Job)
		}
		jobs, _, err := s.readJobs(ctx, windowPerSource(JobWindow{Since: req.Filter.Since}, sources))
		for i, j := range jobs {
			jobs[i].allApps = j.Apps
			jobs[i].Records = 0
			jobs[i].Warnings = 0
			jobs[i].Errors = 0
			jobs[i].Workers = 0
			jobs[i].Apps = []string{}
			if j.app != "" {
				jobs[i].Apps = []string{j.app}
			}
		}
		return jobs, err
	})
	for i := range jobs {
		jobs[i].Number = 0
	}
	return slices.DeleteFunc(jobs, func(j Job) bool { return !j.Matches(req.Filter) }), err
}

// excludesJobStatuses reports whether a filter selects only fatal records, or selects by something that a job as a whole lacks.
func excludesJobStatuses(f filter.Filter) bool {
	if f.Level > record.Error {
		return true
	}
	byOrigin := len(f.Loggers)+len(f.Workers) > 0 || f.Run != ""
	byContent := f.Grep != nil || f.Expr != nil
	custom := f.Derived != nil || f.CustomMatch != nil
	return byOrigin || byContent || custom
}

// readJob returns a single job with its status. It reads backwards from the end of the log only as far as the job's start.
func (s Source) readJob(ctx context.Context, job string) ([]Job, error) {
	if s.isRemote() {
		jobs, _, err := s.fetchJobs(ctx, callJob, callArguments{Job: job})
		return jobs, err
	}
	e := s.readLiveness()
	scope, err := s.scopeOf(ctx, job)
	if err != nil {
		return nil, err
	}
	scope.finder.decodeLifecycle(scope.id)
	e.addBufferedTo(scope.finder.lifecycles)
	j := Job{ID: scope.id, Dir: s.Dir, Started: scope.start.started}
	e.fillJob(&j, scope.start, collectorStarts(scope.boundaries), scope.finder.lifecycles[scope.id], time.Time{})
	return []Job{j}, nil
}

func (s Source) scopeOf(ctx context.Context, job string) (jobScope, error) {
	all, done, err := s.open()
	if err != nil {
		return jobScope{}, err
	}
	defer done()
	return s.findJob(ctx, all, job)
}

// ResolveJobIDs resolves a request's job to its ID in each directory. A caller can thus keep referring to the job that is "last" now.
func (l *Log) ResolveJobIDs(ctx context.Context, req Request, following bool) (ids []string, err error) {
	sources, err := l.sourcesWithJob(ctx, &req, following)
	for _, s := range sources {
		if !s.external {
			id, idErr := s.resolveJobID(ctx, req.Job)
			ids = append(ids, id)
			err = cmp.Or(err, idErr)
		}
	}
	return ids, err
}

func (s Source) resolveJobID(ctx context.Context, job string) (string, error) {
	if s.isRemote() {
		return callFor[string](ctx, s, callJobID, job)
	}
	scope, err := s.scopeOf(ctx, job)
	return scope.id, err
}

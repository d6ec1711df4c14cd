package source

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// UnattributedJobID is the ID of the records whose run IDs name no job, if their collector is known neither from the files nor
// from an entry.
const UnattributedJobID = "earlier"

// A Job is one start of a master or collector, with the records written until the next start. If jobs share a directory,
// each has the records of its own workers.
// Workers and Apps cover the workers that logged; if none did, Apps has the job's own. A job that has no records left
// is not listed, even while it runs.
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
	Partial  bool      `json:"partial,omitempty"` // its first records are gone, so the counts are lower bounds

	Command string `json:"command,omitempty"`
	Label   string `json:"label,omitempty"` // see Title
	Host    string `json:"host,omitempty"`
	Cwd     string `json:"cwd,omitempty"`
	JobEnding
	DurationMS int64 `json:"duration_ms"` // so far for a running job; until Ended for any other without an end record

	LatestEnd time.Time `json:"-"` // the latest time at which it may have been running
	StartApp  string    `json:"-"` // of its start record
	AllApps   []string  `json:"-"` // of its workers, where JobStatuses has narrowed Apps
}

// KnownApps returns Apps, and the workers' apps that JobStatuses has seen and left out of it. Names may repeat.
func (j Job) KnownApps() []string { return slices.Concat(j.Apps, j.AllApps) }

// IsCollector reports whether the job only collects other programs' records: its start record has a command, but no app.
func (j Job) IsCollector() bool { return j.Command != "" && j.StartApp == "" }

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

// Matches reports whether the job has one of the filter's apps and may have run during its time range. It ignores the rest
// of the filter.
func (j Job) Matches(f filter.Filter) bool {
	if j.LatestEnd.Before(f.Since) || !f.Until.IsZero() && !j.Started.Before(f.Until) {
		return false
	}
	apps := record.Filter{Apps: f.Apps}
	if len(j.Apps) == 0 {
		return apps.MatchIdentity("", "")
	}
	return slices.ContainsFunc(j.Apps, func(app string) bool { return apps.MatchIdentity(app, "") })
}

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

// A JobWindow says which jobs a caller needs, so that the others can be forgotten while the log is counted. The result may
// still have others. The zero value means all.
type JobWindow struct {
	Since time.Time // the jobs that may have run at or after this time
	Last  int       // if Since is zero, the newest jobs
}

// A RunRange is a range of one run's seqs that belong to one job.
type RunRange struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	Job   string `json:"job"`
	// ByMaster means that Job is a master's, and not just one life of a collector.
	ByMaster bool `json:"by_master,omitempty"`
	// Origin is the job in which the run began, as far as only collectors have restarted since. Package jobs sets it.
	Origin string `json:"-"`
	// Shared means that some run has continued into Job from an earlier one. Package jobs sets it.
	Shared bool `json:"-"`
}

// A JobTable has the ranges of each run.
type JobTable map[string][]RunRange

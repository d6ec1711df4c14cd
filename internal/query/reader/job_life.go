package reader

import (
	"cmp"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/wire"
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

// Bad reports whether the job failed, was killed or died.
func (s Status) Bad() bool { return s == Failed || s == Killed || s == Died }

// Unseen reports whether the job is over, and the log does not show whether it succeeded.
func (s Status) Unseen() bool { return s == Ended || s == Unknown }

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

func startInfoOf(field func(key string) (string, bool)) (a startInfo) {
	a.Command, _ = field("command")
	a.Label, _ = field(wire.LabelKey)
	a.Host, _ = field("host")
	a.Cwd, _ = field("cwd")
	a.App, _ = field("of_app")
	return a
}

// A lifecycle holds the data of a job's start and end records.
type lifecycle struct {
	startInfo
	noted bool // startInfo is from a note: the start record was filtered out or deleted, and the end record may be too

	end        JobEnding // Status is empty if there is no end record
	ended      time.Time
	durationMS *int64 // nil without an end record, or if a master found the job dead
}

// expectsEnd reports whether the log should receive an end record for the job. Older versions record neither a command nor
// an end.
func (l lifecycle) expectsEnd() bool { return l.Command != "" && !l.noted }

// lifecycles maps job IDs to their lifecycles.
type lifecycles map[string]lifecycle

// add applies a lifecycle record. The records may be added in any order.
func (all lifecycles) add(r record.Record) {
	id, e := wire.JobOfOwn(r.Run), outcome.Of(&r)
	l := all[id]
	switch {
	case e.Subject == outcome.Job && (e.Failure != outcome.Died || l.end.Status == ""):
		status := Ended
		if e.ExitStatus != nil {
			status = OK
		}
		l.end = JobEnding{cmp.Or(Status(e.Failure), status), e.ExitStatus, e.Signal, e.Error}
		l.ended, l.durationMS = r.Time, outcome.Number(&r, "duration_ms")
	case l.expectsEnd():
	case r.Msg == wire.MsgJobStarted, r.Msg == wire.MsgCollectorStarted && id == r.Run:
		l.startInfo, l.noted = startInfoOf(r.Str), false
	}
	all[id] = l
}

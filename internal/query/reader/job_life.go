package reader

import (
	"bytes"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Status is whether a job is running, or how it ended.
type Status string

// The statuses of a job.
const (
	Running Status = "running"
	OK      Status = "ok"
	Failed  Status = "failed"  // with an exit status other than 0, or an error
	Killed  Status = "killed"  // by a signal
	Ended   Status = "ended"   // it closed its log, and its exit status was never seen
	Died    Status = "died"    // it is gone and wrote no end record
	Unknown Status = "unknown" // the log has no lifecycle records for it, or the directory's state cannot be read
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

// lifecycleRecord parses a line if it is one of logbraid's own records of a job's start or end. A command that prints
// another log produces records with the same text, but with its own app and worker; those are rejected.
func lifecycleRecord(line []byte) (r record.Record, ok bool) {
	rest := line[min(len(line), len(jsonline.HeadOpen)+jsonline.TimeLen):]
	const own = `","logger":"logbraid","msg":"logbraid `
	if !bytes.HasPrefix(rest, []byte(`","level":"info`+own)) && !bytes.HasPrefix(rest, []byte(`","level":"error`+own)) {
		return r, false
	}
	r, err := record.Parse(line)
	if err != nil || r.Foreign || r.App != layout.OwnApp {
		return r, false
	}
	collector, standby := r.Worker == layout.OwnWorker, r.Worker == wire.JobWorker && wire.JobOf(r.Run) != ""
	switch r.Msg {
	case wire.MsgCollectorStarted:
		return r, collector
	case wire.MsgJobStarted:
		return r, standby
	case wire.MsgJobEnded, wire.MsgJobDied:
		return r, collector || standby
	}
	return r, false
}

// lifecycles maps job IDs to their lifecycles.
type lifecycles map[string]lifecycle

// add applies a lifecycle record. The records may be added in any order.
func (all lifecycles) add(r record.Record) {
	id := wire.JobOfOwn(r.Run)
	l := all[id]
	switch {
	case r.Msg == wire.MsgJobEnded, r.Msg == wire.MsgJobDied && l.end.Status == "":
		l.end, l.ended, l.durationMS = endingOf(r), r.Time, number(r, "duration_ms")
	case l.expectsEnd():
	case r.Msg == wire.MsgJobStarted, r.Msg == wire.MsgCollectorStarted && id == r.Run:
		l.startInfo, l.noted = startInfoOf(r.Str), false
	}
	all[id] = l
}

func endingOf(r record.Record) JobEnding {
	e := JobEnding{ExitStatus: number(r, "exit_status"), Error: r.Error}
	if signal, ok := r.Get("signal"); ok {
		e.Signal = jsonline.Text(signal)
	}
	switch {
	case r.Msg == wire.MsgJobDied:
		e.Status = Died
	case e.Signal != "":
		e.Status = Killed
	case e.Error != "" || e.ExitStatus != nil && *e.ExitStatus != 0:
		e.Status = Failed
	case e.ExitStatus != nil:
		e.Status = OK
	default:
		e.Status = Ended
	}
	return e
}

func number(r record.Record, key string) *int64 {
	f, ok := r.Float(key)
	if !ok {
		return nil
	}
	n := int64(f)
	return &n
}

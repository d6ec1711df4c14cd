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

// A Status says whether a job runs, or how it ended.
type Status string

// The statuses of a job.
const (
	Running Status = "running"
	OK      Status = "ok"
	Failed  Status = "failed"  // with an exit status other than 0, or an error
	Killed  Status = "killed"  // by a signal
	Ended   Status = "ended"   // it closed its log, and its exit status was never seen
	Died    Status = "died"    // it is gone and wrote no end
	Unknown Status = "unknown" // the log has no records of its life, or the directory's state cannot be read
)

// Bad reports whether the job failed, was killed or died.
func (s Status) Bad() bool { return s == Failed || s == Killed || s == Died }

// Unseen reports whether the job is over, and the log does not show whether it succeeded.
func (s Status) Unseen() bool { return s == Ended || s == Unknown }

// A JobEnding is a job's status with what its end record says.
type JobEnding struct {
	Status     Status `json:"status"`
	ExitStatus *int64 `json:"exit_status,omitempty"`
	Signal     string `json:"signal,omitempty"`
	Error      string `json:"error,omitempty"`
}

// Brief is the status with the exit status or signal, such as "failed (4)".
func (e JobEnding) Brief() string {
	switch {
	case e.Status == Killed:
		return fmt.Sprintf("%s (%s)", e.Status, e.Signal)
	case e.Status == Failed && e.ExitStatus != nil:
		return fmt.Sprintf("%s (%d)", e.Status, *e.ExitStatus)
	}
	return string(e.Status)
}

// about is what a start record says of its job.
type about struct {
	Command string `json:"command,omitempty"`
	Label   string `json:"label,omitempty"`
	Host    string `json:"host,omitempty"`
	Cwd     string `json:"cwd,omitempty"`
	App     string `json:"app,omitempty"`
}

func aboutOf(field func(key string) (string, bool)) (a about) {
	a.Command, _ = field("command")
	a.Label, _ = field(wire.LabelKey)
	a.Host, _ = field("host")
	a.Cwd, _ = field("cwd")
	a.App, _ = field("of_app")
	return a
}

// A life is what a job's own records say about it.
type life struct {
	about
	noted bool // about is from a note: the start record is filtered out or deleted, and the end may be too

	end        JobEnding // no Status: there is no such record
	ended      time.Time
	durationMS *int64 // nil: a master has found the job dead
}

// showsEnd reports whether the log gets an end record of the job. Older versions record no command, and no end.
func (l life) showsEnd() bool { return l.Command != "" && !l.noted }

// lifeRecord parses a line if it is one of logbraid's records on the start or end of a job. A command that prints another
// log has records with the same text, but under its own app and worker.
func lifeRecord(line []byte) (r record.Record, ok bool) {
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
	}
	return r, (r.Msg == wire.MsgJobEnded || r.Msg == wire.MsgJobDied) && (collector || standby)
}

// lives are by job ID.
type lives map[string]life

// add takes life records in any order.
func (all lives) add(r record.Record) {
	id := wire.JobOfOwn(r.Run)
	l := all[id]
	switch {
	case r.Msg == wire.MsgJobEnded, r.Msg == wire.MsgJobDied && l.end.Status == "":
		l.end, l.ended, l.durationMS = endingOf(r), r.Time, number(r, "duration_ms")
	case l.showsEnd():
	case r.Msg == wire.MsgJobStarted, r.Msg == wire.MsgCollectorStarted && id == r.Run:
		l.about, l.noted = aboutOf(r.Str), false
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

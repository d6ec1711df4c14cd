// Package ending classifies how a process ended, and builds the record of that. Package outcome decodes it.
package ending

import (
	"cmp"
	"errors"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/pkg/record"
)

// A ProcessEnd describes how a process ended. Its JSON is stored in a master's exit states.
type ProcessEnd struct {
	Status            int    `json:"status"`
	Signal            string `json:"signal,omitempty"`
	Error             string `json:"error,omitempty"`    // why it never started
	StopRequested     bool   `json:"polite,omitempty"`   // the signal was a request to end
	Expected          bool   `json:"expected,omitempty"` // it does not count as a death, even if its publisher was not closed
	StopCause         string `json:"cause,omitempty"`    // the cause of the context that stopped it
	Shutdown          bool   `json:"shutdown,omitempty"` // that cause is a plain cancellation or a signal, not a failure
	AfterSiblingDeath bool   `json:"cleanup,omitempty"`  // it was stopped within CleanupWindow of a sibling's death
	unobserved        bool   // no parent has reported it, so Status is unknown

	// With SIGKILL: out-of-memory kills in its cgroup while it ran; 0 if all are attributed to other deaths.
	OOMKills uint64 `json:"oom_kills,omitempty"`
	State    *State `json:"state,omitempty"` // what it was doing
	Run      string `json:"-"`               // of its own publisher, if its relay knows of one
}

type signal struct {
	name         string // "" for none
	requestsExit bool   // a request to exit, which a program may ignore
}

// Of returns the ending of a process that was waited for.
func Of(st *os.ProcessState) *ProcessEnd {
	sig := signalOf(st)
	return &ProcessEnd{Status: st.ExitCode(), Signal: sig.name, StopRequested: sig.requestsExit}
}

func ofSignal(number int) *ProcessEnd {
	sig := signalByNumber(number)
	return &ProcessEnd{Status: -1, Signal: sig.name, StopRequested: sig.requestsExit}
}

// NotStarted returns the ending of a process that could not be started.
func NotStarted(err error) *ProcessEnd { return &ProcessEnd{Status: -1, Error: err.Error()} }

// Success reports whether the process exited with status 0.
func (e *ProcessEnd) Success() bool { return e.Status == 0 && e.Signal == "" }

// BrokenPipe reports whether the process died of SIGPIPE, or exited with a shell's code for that. If the reader of its
// output has closed the pipe, as head does, that is a request to end: set StopRequested.
func (e *ProcessEnd) BrokenPipe() bool {
	return e.Signal == "SIGPIPE" || e.Status == 128+int(syscall.SIGPIPE)
}

// LevelAndMessage returns the level and message of the record. e is nil if the exit was not observed.
func (e *ProcessEnd) LevelAndMessage() (record.Level, string) {
	switch {
	case e == nil, e.unobserved && e.Signal == "":
		return record.Error, wire.MsgWorkerDied
	case e.Error != "":
		return record.Error, wire.MsgWorkerNotStarted
	case e.Signal != "" && !e.StopRequested:
		return record.Fatal, wire.MsgWorkerKilled
	case e.Shutdown: // with any status: many programs exit 1 when they are stopped
		return record.Info, wire.MsgWorkerStopped
	case e.StopCause != "":
		return record.Warn, wire.MsgWorkerStopped
	case e.StopRequested: // it was asked to exit, so this is not an error
		return record.Warn, wire.MsgWorkerSignalled
	case !e.Success():
		return record.Error, wire.MsgWorkerFailed
	}
	return record.Warn, wire.MsgWorkerUnclosed
}

// A ProcessKind is what has ended, as the record's message names it.
type ProcessKind int

// The subjects.
const (
	Worker  ProcessKind = iota
	Child               // of a worker, which keeps running
	Command             // of a wrapper that has no master; its records have exit_code instead of exit_status
)

// Record builds the record of this ending. Its first fields are attrs, which identify the process. e may be nil.
func (e *ProcessEnd) Record(kind ProcessKind, attrs ...slog.Attr) (r Record) {
	e = cmp.Or(e, Unobserved(nil))
	r.Level, r.Msg = e.LevelAndMessage()
	switch {
	case kind == Child:
		r.Msg = wire.ChildMsgPrefix + strings.TrimPrefix(r.Msg, "worker ")
	case kind == Command && e.Error != "":
		r.Msg = wire.MsgCommandNotStarted
	case kind == Command:
		r.Msg = wire.MsgCommandFailed
	}
	if kind != Command || e.Signal != "" {
		attrs = append(attrs, e.StatusAttrs()...)
	}
	if reason := cmp.Or(e.Error, e.StopCause); reason != "" {
		attrs = append(attrs, slog.Any("error", errors.New(reason)))
	}
	r.Fields = append(attrs, e.State.Attrs()...)
	if kind == Child && e.unobserved {
		r.Fields = append(r.Fields, slog.Bool(wire.UnreportedKey, true))
	}
	return r
}

// StatusAttrs returns the field exit_status, or signal and perhaps oom_kills, as far as they are known.
func (e *ProcessEnd) StatusAttrs() []slog.Attr {
	switch {
	case e.OOMKills > 0:
		return []slog.Attr{slog.String("signal", e.Signal), slog.Uint64("oom_kills", e.OOMKills)}
	case e.Signal != "":
		return []slog.Attr{slog.String("signal", e.Signal)}
	case e.unobserved, e.Error != "":
		return nil
	}
	return []slog.Attr{slog.Int("exit_status", e.Status)}
}

// ExitRecord returns the record of an exit that the process itself has announced. status is nil if it is unknown.
func ExitRecord(level record.Level, status *int) Record {
	r := Record{Level: level, Msg: wire.MsgProgramExited}
	if status != nil {
		r.Fields = append(r.Fields, slog.Int("exit_status", *status))
	}
	return r
}

// A Record is a record about a process, a task or a job, without time and identity.
type Record struct {
	Level  record.Level
	Msg    string
	Fields []slog.Attr
}

// Unpack returns the record in the form that a collector's LastRecord returns.
func (r Record) Unpack() (record.Level, string, []slog.Attr) { return r.Level, r.Msg, r.Fields }

// Line encodes the record, with logbraid's own logger.
func (r Record) Line(at time.Time) *encode.Line {
	line := encode.GetLine()
	line.Start(at, r.Level, wire.OwnLogger, r.Msg)
	line.Attrs(r.Fields)
	return line
}

// CleanupWindow is the interval around a process's death within which stopping a sibling counts as cleanup after that death.
const CleanupWindow = 5 * time.Second

// AttachAndSplitTasks calls [ProcessEnd.AttachState], and returns the tasks that this ending's record does not show at level warn or
// above. They need the records of [State.CutShortRecords]. e and s may be nil.
func (e *ProcessEnd) AttachAndSplitTasks(s *State) (cut *State) {
	e.AttachState(s)
	if level, _ := e.LevelAndMessage(); e == nil || e.Success() || level < record.Warn {
		return s
	}
	return s.BystanderTasks()
}

// CutShortLevel returns the level for the records of tasks that this ending cut short. e may be nil.
func (e *ProcessEnd) CutShortLevel() record.Level {
	if e != nil && e.AfterSiblingDeath {
		return record.Info
	}
	return record.Warn
}

// HasTasks reports whether any task was open. s may be nil.
func (s *State) HasTasks() bool { return s != nil && len(s.Tasks)+s.More > 0 }

// CutShortRecords returns a record for each innermost task of a process that ended at the given time, and one for all tasks that
// had no slot in the task table. s may be nil.
func (s *State) CutShortRecords(host string, pid int, at time.Time, level record.Level) (lines []*encode.Line) {
	if s == nil {
		return nil
	}
	add := func(attrs ...slog.Attr) {
		fields := append([]slog.Attr{slog.Int("pid", pid)}, attrs...)
		lines = append(lines, Record{level, wire.MsgTaskCutShort, fields}.On(host).Line(at))
	}
	for _, t := range s.Tasks {
		add(t.Attrs(at)...)
	}
	if s.More > 0 {
		add(slog.Int(task.OverflowKey, s.More))
	}
	return lines
}

// Package outcome decodes the records that report how a job, a process or a task ended. All readers use it, so that they
// agree. Package ending builds the records, and docs/reference/records.md lists them.
package outcome

import (
	"cmp"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Scope is what an ending is about. It is 0 for any other record.
type Scope int

// The scopes.
const (
	Worker   Scope = iota + 1 // a worker or a wrapped command
	Child                     // a child process, whose worker keeps running
	Job                       // a whole job
	Task                      // a task that is stuck or was cut short
	Presence                  // a run that has stopped sending heartbeats, or has reappeared
)

// The failures that readers show.
const (
	Killed   = "killed"
	Failed   = "failed"
	Died     = "died" // the cause is unknown
	Crashed  = "crashed"
	Vanished = "vanished"
)

// An Ending is the meaning of a record.
type Ending struct {
	Scope        Scope
	Failure      string // "" if it succeeded, was asked to end, or only left its publisher open
	AbnormalExit bool   // a process ended abnormally: the record has what is known of its exit status, signal and crash

	Process
	App, Worker string // of the run, for Presence
	Job         string // its ID, for Job

	ExitStatus    *int64
	Signal, Error string
}

// endingsByMsg has the message of every ending. docs/reference/records.md lists the same messages.
var endingsByMsg = map[string]Ending{
	wire.MsgWorkerDied:       {Scope: Worker, Failure: Died, AbnormalExit: true},
	wire.MsgWorkerNotStarted: {Scope: Worker, Failure: Failed, AbnormalExit: true},
	wire.MsgWorkerSignalled:  {Scope: Worker, AbnormalExit: true},
	wire.MsgWorkerKilled:     {Scope: Worker, Failure: Killed, AbnormalExit: true},
	wire.MsgWorkerFailed:     {Scope: Worker, Failure: Failed, AbnormalExit: true},
	wire.MsgWorkerStopped:    {Scope: Worker},
	wire.MsgWorkerUnclosed:   {Scope: Worker},

	wire.MsgCommandFailed:     {Scope: Worker, Failure: Failed, AbnormalExit: true},
	wire.MsgCommandNotStarted: {Scope: Worker, Failure: Failed, AbnormalExit: true},
	wire.MsgCommandSignalled:  {Scope: Worker, AbnormalExit: true},
	wire.MsgWrapperDied:       {Scope: Worker, Failure: Died, AbnormalExit: true},

	wire.MsgChildKilled:    {Scope: Child, Failure: Killed, AbnormalExit: true},
	wire.MsgChildFailed:    {Scope: Child, Failure: Failed, AbnormalExit: true},
	wire.MsgChildDied:      {Scope: Child, Failure: Died, AbnormalExit: true},
	wire.MsgChildSignalled: {Scope: Child, Failure: "ended by signal", AbnormalExit: true},

	wire.MsgJobEnded:     {Scope: Job},
	wire.MsgJobDied:      {Scope: Job, Failure: Died, AbnormalExit: true},
	wire.MsgTaskCutShort: {Scope: Task},
	wire.MsgTaskStuck:    {Scope: Task},
	wire.MsgVanished:     {Scope: Presence, Failure: Vanished},
	wire.MsgReappeared:   {Scope: Presence},
}

// OfLine is [Of] for a log line. It parses only logbraid's own records.
func OfLine(line []byte) Ending {
	head, _ := jsonline.ScanHead(line)
	r := record.Record{Level: record.Level(head.Level)}
	if wire.IsOutcomeLogger(string(head.Logger)) {
		r, _ = record.Parse(line)
	}
	return Of(&r)
}

// Of decodes a record. A fatal record that is no ending has only the failure Crashed.
func Of(r *record.Record) Ending {
	e, known := endingsByMsg[r.Msg]
	// A command that prints another log has the records of jobs and collectors too, but under its own app name.
	fromOtherLog := (e.Scope == Job || e.Scope == Presence) && r.App != wire.OwnLogger
	if !known || fromOtherLog || !wire.IsOutcomeLogger(r.Logger) {
		if r.Level >= record.Fatal {
			return Ending{Failure: Crashed}
		}
		return Ending{}
	}
	deadRun, _ := r.Str(wire.DeadRunKey)
	pid, _ := r.Float("pid")
	_, unreported := r.Get(wire.UnreportedKey)
	unreported = unreported || r.Msg == wire.MsgWorkerDied
	e.Process = Process{cmp.Or(deadRun, r.Run), int(pid), unreported && r.Level >= record.Error}
	e.ExitStatus, e.Error = cmp.Or(IntField(r, "exit_status"), IntField(r, "exit_code")), r.Error
	if signal, ok := r.Get("signal"); ok {
		e.Signal = jsonline.Text(signal)
	}
	failed := e.Error != "" || e.ExitStatus != nil && *e.ExitStatus != 0
	switch {
	case e.Scope == Job:
		e.Job = wire.JobOfLifecycleRun(r.Run)
		if e.Signal != "" {
			e.Failure = cmp.Or(e.Failure, Killed)
		} else if failed {
			e.Failure = cmp.Or(e.Failure, Failed)
		}
	case e.Scope == Presence:
		e.Run, _ = r.Str("of_run")
		e.App, _ = r.Str("of_app")
		e.Worker, _ = r.Str("of_worker")
	case r.Msg == wire.MsgCommandFailed && r.Level >= record.Fatal: // this one message covers several endings
		e.Failure = Killed
	case r.Msg == wire.MsgCommandFailed && r.Level < record.Error:
		e.Failure = ""
	}
	return e
}

// IntField returns the integer part of a numeric field, or nil.
func IntField(r *record.Record, key string) *int64 {
	f, ok := r.Float(key)
	if !ok {
		return nil
	}
	return new(int64(f))
}

// IsProcess reports whether a worker, a command or a child has ended.
func (e Ending) IsProcess() bool { return e.Scope == Worker || e.Scope == Child }

// A Process identifies what has ended. Several processes may share a run.
type Process struct {
	Run string
	PID int
	// Unreported is set if the process was only found gone. That is always an error, and its parent may yet report how it
	// ended.
	Unreported bool
}

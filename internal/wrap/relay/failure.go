package relay

import (
	"log/slog"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Failure is the unsuccessful end of a command that has no master to log it.
type Failure struct {
	Command       string
	PID, ExitCode int
	State         string // as os.ProcessState describes it
	Exit          ending.ProcessEnd
	DeadRun       string // may be ""
	StopRequested bool   // the command died of a signal that its wrapper had received, or of a closed output pipe
	IsAlwaysError bool   // "logbraid exec" has one level for every failure, and users' alerts rely on it
}

// Record returns the record of the failure.
func (f Failure) Record() ending.Record {
	attrs := []slog.Attr{
		slog.String("command", f.Command),
		slog.Int("pid", f.PID),
		slog.Int("exit_code", f.ExitCode),
		slog.String("state", f.State),
	}
	if f.DeadRun != "" {
		attrs = append(attrs, slog.String(wire.DeadRunKey, f.DeadRun))
	}
	f.Exit.StopRequested = f.Exit.StopRequested || f.StopRequested
	r := f.Exit.Record(ending.Command, attrs...)
	if f.StopRequested {
		r.Msg = wire.MsgCommandSignalled
	} else if f.IsAlwaysError {
		r.Level = record.Error
	}
	return r
}

// LogFailure makes the relay log f after the command's output and in the same run, so that readers show the two together.
// Call it before Close or Leave.
func (r *Relay) LogFailure(f Failure) { r.backend.setStatus(commandStatus{Failure: &f}) }

// logFailure logs the reason that a failed command may have printed below the level, and then the record of LogFailure, once.
func (b *inProcessBackend) logFailure(failed bool) {
	if failed {
		private.Of(b.pub).EmitLastFilteredStderr()
	}
	f := b.failure
	if f == nil {
		return
	}
	b.failure = nil
	f.StopRequested = f.StopRequested || b.output.TeeHungUp() && f.Exit.BrokenPipe()
	r := f.Record().On(ending.LocalHost())
	b.pub.Logger(wire.CommandLogger).Log(r.Level, r.Msg, r.Fields...)
	private.Of(b.pub).Supervisor().DrainAtClose() // the command may have left a buffer
}

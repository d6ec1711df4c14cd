package embedded

import (
	"log/slog"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/wrap/job"
)

type (
	privateConfig  = private.Part[options]
	privateMethods = private.Part[methods]
)

// options is the part of a [Config] that only logbraid's own commands set.
type options struct {
	HandlersOrigin string // the flag that has set Handlers, for error messages
}

// methods is the part of a [Master] that only the commands which wrap a program call. It is safe for concurrent use.
type methods struct{ master *Master }

// HideFromConsole hides a run's records from the console handlers, because the command has already displayed them.
func (m *methods) HideFromConsole(run string) { m.master.runsHiddenFromConsole.Store(run, true) }

// Joined reports whether another master owned the directory when this one started.
func (m *methods) Joined() bool { return m.master.startedAsFollower }

// JoinHint returns a human-readable line on how other machines join, without the secret, or "" if none can.
func (m *methods) JoinHint() string { return m.master.mode().joinHint() }

// Supervise is [Master.supervise].
func (m *methods) Supervise(name string, cmd *exec.Cmd) (exited func(job.CommandEnd)) {
	return m.master.supervise(name, cmd)
}

// LogStartFailure logs that a command could not be started. The caller displays the error, so the console handlers do not.
func (m *methods) LogStartFailure(name string, env []string, err error) {
	m.master.logStartFailure(exitState{Worker: name, Fields: fieldsInEnv(env), Shown: true}, err)
}

// SetJobEnded sets when and how the job ended (exit_status, signal or error), for the record that Close writes. Only the first
// call has an effect.
func (m *methods) SetJobEnded(at time.Time, how ...slog.Attr) {
	m.master.jobBoundaries.setEnd(m.master.jobBoundaries.EndRecord(at, how...))
}

// SetJobDied makes that record report that the job's process exited without closing its log. how holds what is known about the
// cause.
func (m *methods) SetJobDied(how ...slog.Attr) {
	m.master.jobBoundaries.setEnd(m.master.jobBoundaries.DeathRecord(how...))
}

// stalledCloseTimeout leaves Close the time to notice that the log has come back.
const stalledCloseTimeout = 250 * time.Millisecond

// MarkStalled shortens the timeout of Close, because a whole close timeout has just passed without progress. It must not be
// called during Close.
func (m *methods) MarkStalled() {
	m.master.closeTimeout = min(m.master.closeTimeout, stalledCloseTimeout)
}

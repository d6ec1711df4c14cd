// Package host gives the commands that wrap a program access to an embedded master beyond its public API.
package host

import (
	"log/slog"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/worker/ending"
)

// A Master is the internal interface of an embedded master. It is safe for concurrent use.
type Master interface {
	// HideFromConsole hides a run's records from the console handlers, because the command has already displayed them.
	HideFromConsole(run string)
	// Joined reports whether another master owned the directory when this one started.
	Joined() bool
	// Supervise is like the master's public method of that name, but takes more details about the command's end.
	Supervise(name string, cmd *exec.Cmd) (exited func(CommandEnd))
	// LogStartFailure logs that a command could not be started. The caller displays the error, so the console handlers do not.
	LogStartFailure(name string, env []string, err error)
	// SetJobEnded sets when and how the job ended (exit_status, signal or error), for the record that Close writes. Only the first
	// call has an effect.
	SetJobEnded(at time.Time, how ...slog.Attr)
	// SetJobDied makes that record report that the job's process exited without closing its log. how holds what is known about the
	// cause.
	SetJobDied(how ...slog.Attr)
	// MarkStalled shortens the timeout of Close, because a whole close timeout has just passed without progress. It must not be
	// called during Close.
	MarkStalled()
}

// A CommandEnd is a supervisor's report of how a command ended.
type CommandEnd struct {
	OutputRun    string
	Exit         *ending.ProcessEnd // nil if the command was not waited for
	AlreadyShown bool               // the supervisor's own exit status already shows it to the user
}

// Of returns the internal interface of an *embedded.Master. Package embedded sets it.
var Of func(master any) Master

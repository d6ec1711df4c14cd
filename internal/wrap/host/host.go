// Package host is what the commands that wrap a program need from an embedded master beyond its public API.
package host

import (
	"log/slog"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/wrap/ending"
)

// A Master is the inside of an embedded master. It is for concurrent use.
type Master interface {
	// Shown keeps the records of a run from the console handlers: the command has shown them itself.
	Shown(run string)
	// Joined reports whether another master had the directory at the start.
	Joined() bool
	// Supervise is the master's method of that name, with more to say about the end.
	Supervise(name string, cmd *exec.Cmd) (exited func(CommandEnd))
	// NotStarted logs that a command could not be started. The caller shows the error, so the console does not.
	NotStarted(name string, env []string, err error)
	// Ends says when and how the job ends, for the record that Close writes: exit_status, signal or error. The first call counts.
	Ends(at time.Time, how ...slog.Attr)
	// Died makes that record say that the job's process went away without closing its log, and what is known of why.
	Died(how ...slog.Attr)
	// Stalled shortens the wait of Close, because a whole close timeout has just passed without progress. It must not be
	// called during Close.
	Stalled()
}

// A CommandEnd is what a supervisor knows of a command's end.
type CommandEnd struct {
	OutputRun string
	How       *ending.ProcessEnd // nil: the command was not waited for
	Shown     bool               // the user learns of it by the supervisor's own exit status
}

// Of returns the inside of an *embedded.Master. That package sets it.
var Of func(master any) Master

// Package host is what the commands that wrap a program need from an embedded master beyond its public API.
package host

import (
	"os/exec"

	"github.com/logbraid/logbraid/internal/wrap/ending"
)

// A Master is the inside of an embedded master. It is for concurrent use.
type Master interface {
	// Shown keeps the records of a run from the console handlers: the command has shown them itself.
	Shown(run string)
	// Joined reports whether another master had the directory at the start.
	Joined() bool
	// Supervise is the master's method of that name, with more to say about the end.
	Supervise(name string, cmd *exec.Cmd) (exited func(End))
	// NotStarted logs that a command could not be started. The caller shows the error, so the console does not.
	NotStarted(name string, env []string, err error)
}

// An End is what a supervisor knows of a command's end.
type End struct {
	OutputRun string
	How       *ending.End // nil: the command was not waited for
	Shown     bool        // the user learns of it by the supervisor's own exit status
}

// Of returns the inside of an *embedded.Master. That package sets it.
var Of func(master any) Master

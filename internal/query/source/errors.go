package source

import (
	"errors"
	"fmt"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// ErrNoLog is returned when a directory has no JSON log.
var ErrNoLog = layout.ErrNoLog

// ErrStop is returned by a callback to end a walk early.
var ErrStop = errors.New("there is nothing more to look for")

// ErrNoJob is returned when the log does not have the requested job.
var ErrNoJob = errors.New("no such job")

// ErrReadOnce is returned by a second pass over a pipe that was too large to keep, or by a concurrent pass.
var ErrReadOnce = errors.New("a pipe can be read only once; this input is too large to keep in memory, so save it to a file first")

// NoJobError returns the [ErrNoJob] for a name. apps are those whose jobs were counted.
func NoJobError(name string, apps ...string) error {
	reason := program.RewriteCommands(`must be last, previous, or a number or ID that "logbraid jobs" lists`)
	if name == "previous" {
		reason = "the log has no earlier job"
		if len(apps) > 0 {
			reason += " of the app " + strings.Join(apps, ",")
		}
	}
	return fmt.Errorf("%w: %w", ErrNoJob, problem.Problem{Setting: "--job", Value: name, Reason: reason})
}

// ErrBadBookmark is returned for a bookmark that no page of this log has given.
var ErrBadBookmark = errors.New("not a bookmark of this log")

// ErrBookmarkGone is returned for a bookmark whose file was deleted.
var ErrBookmarkGone = errors.New("this part of the log has been deleted; search again")

// ErrCannotResume is returned if a read from a [Position] might repeat or silently omit records.
var ErrCannotResume = errors.New("the read was interrupted, and cannot resume because the log has changed")

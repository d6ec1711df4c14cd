// Package bridge holds what pkg/publisher has in common with this module's masters and relays, outside the public API. The
// standard library connects log and log/slog in the same way.
package bridge

import (
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/pkg/record"
)

// SupervisorVariable passes the result of [Intake.EnableOutageLock] to workers.
const SupervisorVariable = "_LOGBRAID_SUPERVISOR"

// Of returns the internal methods of a *publisher.Publisher, bound to its current run. Package publisher sets it.
var Of func(publisher any) Publisher

// A Publisher is what this module needs from a publisher beyond the public API. It is safe for concurrent use.
type Publisher interface {
	Intake
	TaskReporter

	// IsClosed reports whether the publisher has ended its run, or is ending it.
	IsClosed() bool
	// PromiseClose tells the default publisher that Main will close it, so that its early loggers need not wait for delivery.
	PromiseClose()
	// SwapDefault makes it the process's default publisher until restore is called.
	SwapDefault() (restore func())
	// LogMainError logs the error of Main, with the tasks that returned it. It reports whether the level is enabled.
	LogMainError(err error) bool
	// LogPanicWithTasks logs the calling goroutine's panic through a master's own publisher, with the task to blame. It
	// logs nothing and reports false if there are no tasks, or a wrapper logs them.
	LogPanicWithTasks(message string, attrs []slog.Attr) bool
	// HasLoggedPanic reports whether a deferred Close has logged a panic through the publisher.
	HasLoggedPanic() bool
}

// An Intake feeds a publisher with encoded records. It is safe for concurrent use.
type Intake interface {
	// Emit adds attrs and the constant fields to l, publishes it if its level is enabled, and frees it. It may block, like a
	// log call.
	Emit(l *encode.Line, attrs []slog.Attr)
	// EmitLastFilteredStderr publishes the last record of the logger "stderr" that was filtered out by level, unless
	// an error followed it. A failing program prints its reason there, often without a level, as Go's log.Fatal does.
	EmitLastFilteredStderr()
	// MaxRecord returns the size in bytes beyond which a record is truncated.
	MaxRecord() int
	// CloseTimeout returns how long Close waits without an acknowledgement.
	CloseTimeout() time.Duration
	// CloseTimedOut reports whether Close has stopped waiting for the collector, even if no record was left.
	CloseTimedOut() bool
	// ConnectionError returns why the connection cannot deliver records, such as a refused password, or nil.
	ConnectionError() error
	// DrainAtClose makes Close deliver the buffer files of workers that have died since the last scan.
	DrainAtClose()
	// PromiseDrain is DrainAtClose without retries. The workers of EnableOutageLock can see the promise. If one relies on
	// it as it exits, Close retries until it times out.
	PromiseDrain()
	// WithdrawPromise makes workers deliver and report for themselves again. Close still drains.
	WithdrawPromise()
	// BufferPath returns the path of the buffer file, or "" if there is none.
	BufferPath() string
	// EnableOutageLock makes the publisher deliver the buffer files that its workers leave while the server is unreachable. It
	// returns their value of SupervisorVariable.
	EnableOutageLock() string
	// WatchWarnings calls watch with each record at warn or above that the program logs, before the log call waits for its
	// delivery. body lacks the identity and seq, and must not be kept or changed. Call it before the publisher is used.
	WatchWarnings(watch func(level record.Level, body []byte))
	// WatchExit calls watch when the process is certain to exit through logrus; status is nil if it is unknown. Exit
	// handlers may still log, so watch is called again, with nil, after each later record.
	WatchExit(watch func(status *int))
	// WatchLevels calls watch with the current levels, now and after each remote change, one call at a time. A non-empty
	// note is included in the reply to "collector level".
	WatchLevels(watch func(levels map[string]record.Level) (note string))
}

// TaskReporter is what a relay needs from its publisher to report the tasks of other processes. It is safe for concurrent use.
type TaskReporter interface {
	// SetTaskSource sets the source of the replies to "logbraid tasks". open returns tables by PID; any goroutine may call it.
	SetTaskSource(open func() map[int]task.Table)
	// StuckAfter returns the publisher's setting of that name.
	StuckAfter() time.Duration
	// WarnStuck logs one result of a [StuckDetector]. It may block, like a log call.
	WarnStuck(fields []slog.Attr)
}

// MarkWrapperConfig marks a *publisher.Config as belonging to a wrapper, whose command must not wait for an unresponsive server.
// Package publisher sets it.
var MarkWrapperConfig func(config any)

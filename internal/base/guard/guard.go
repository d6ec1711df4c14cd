// Package guard keeps a bug in code that interprets a record from ending the job. That code is parsing, the text format,
// grouping, alerts, the page, export and the closing report. The writer's commit and recovery are not guarded: after a panic
// their state is unknown, and the next start recovers it.
package guard

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics/logfmt"
	"github.com/logbraid/logbraid/internal/base/sigpipe"
)

// ErrPanic is the result of a call that panicked.
var ErrPanic = errors.New("a bug in logbraid; see its report on standard error")

const reportEvery = time.Minute

// The state belongs to the process, as a panic does: one bug usually hits many streams and readers at once.
var (
	disabled     atomic.Bool
	lastReportAt atomic.Pointer[time.Time]
)

// Disable lets every later panic through. It is for processes that host no job: reading commands and tests.
func Disable() { disabled.Store(true) }

// Run calls interpret. If that panics, Run reports the bug and returns [ErrPanic], and the caller falls back to the raw
// record. interpret must release its locks with defer, and must not call the user's code.
func Run(interpret func()) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = HandlePanic(v)
		}
	}()
	interpret()
	return nil
}

// HandlePanic is the second half of [Run], for a deferred function that lets some panics through. It writes to standard error,
// as the panic would have done, and at most once a minute.
func HandlePanic(recovered any) error {
	if disabled.Load() {
		panic(recovered)
	}
	last, now := lastReportAt.Load(), time.Now()
	due := last == nil || now.Sub(*last) >= reportEvery
	if due && lastReportAt.CompareAndSwap(last, &now) {
		logfmt.New(sigpipe.Suppress(os.Stderr), slog.LevelInfo).Error(
			"a bug in logbraid: a record could not be interpreted; it is stored, and the job continues",
			"panic", fmt.Sprint(recovered), "stack", string(debug.Stack()))
	}
	return ErrPanic
}

package bridge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// MsgProgramFailed is the message of the record with the error that a program has returned.
const MsgProgramFailed = wire.MsgProgramFailed

// MsgErrorWhileStopping replaces MsgProgramFailed for an error that the program has joined with its context's.
const MsgErrorWhileStopping = "error while stopping"

// SignalContext returns a context that is cancelled by the first SIGINT or SIGTERM, with a cause like that of
// [signal.NotifyContext]: it names the signal, and matches [context.Canceled]. The next signal has its default effect,
// except for a SIGTERM within [RepeatedTermWindow].
func SignalContext() (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 1)
	for _, sig := range []os.Signal{os.Interrupt, syscall.SIGTERM} {
		if !signal.Ignored(sig) { // nohup or a shell's background job may have set it to be ignored
			signal.Notify(signals, sig)
		}
	}
	go func() {
		sig := <-signals
		IgnoreRepeatedTerm()
		signal.Stop(signals) // first, so that the next signal has its default effect; NotifyContext would swallow it
		cancel(fmt.Errorf("%v signal received%.0w", sig, context.Canceled))
	}()
	return ctx, cancel
}

// RepeatedTermWindow is how long after a stop signal a SIGTERM counts as the same request. timeout(1) and systemd signal
// every process of a job, and a parent also forwards its own signal to its children.
const RepeatedTermWindow = time.Second

// IgnoreRepeatedTerm keeps SIGTERM from killing the process for [RepeatedTermWindow]. Call it after a stop signal, before
// removing that signal's handler.
func IgnoreRepeatedTerm() {
	if signal.Ignored(syscall.SIGTERM) {
		return
	}
	repeats := make(chan os.Signal, 1)
	signal.Notify(repeats, syscall.SIGTERM)
	time.AfterFunc(RepeatedTermWindow, func() { signal.Stop(repeats) })
}

// MainFailed reports whether err is a failure of a program that was run with ctx. After a signal ctx.Err() is none. The
// context's cause alone is one, although it matches ctx.Err(): programs rely on both exit codes.
func MainFailed(ctx context.Context, err error) bool {
	stopped := ctx.Err() != nil && isCanceledIgnoringCause(err, context.Cause(ctx))
	return err != nil && !stopped
}

// isCanceledIgnoringCause reports whether err matches [context.Canceled] other than by wrapping cause.
func isCanceledIgnoringCause(err, cause error) bool {
	if !errors.Is(err, cause) {
		return errors.Is(err, context.Canceled)
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(joined.Unwrap(), func(e error) bool { return isCanceledIgnoringCause(e, cause) })
	}
	return err != cause && isCanceledIgnoringCause(errors.Unwrap(err), cause)
}

// HasMoreThanCancellation reports whether err, or any error that is joined into it, does not match [context.Canceled].
func HasMoreThanCancellation(err error) bool {
	for inner := err; inner != nil; inner = errors.Unwrap(inner) {
		if joined, ok := inner.(interface{ Unwrap() []error }); ok {
			return slices.ContainsFunc(joined.Unwrap(), HasMoreThanCancellation)
		}
	}
	return err != nil && !errors.Is(err, context.Canceled)
}

// LogPanicWithTasks logs the calling goroutine's panic through a master's own *publisher.Publisher, with the task to
// blame. It logs nothing and reports false if there are no tasks, or a wrapper logs them. Package publisher sets it.
var LogPanicWithTasks func(publisher any, message string, attrs []slog.Attr) bool

// HasLoggedPanic reports whether a deferred Close has logged a panic through a *publisher.Publisher. Package publisher
// sets it.
var HasLoggedPanic func(publisher any) bool

package bridge

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// MsgProgramFailed is the message of the record with the error that a program has returned.
const MsgProgramFailed = wire.MsgProgramFailed

// ConsoleVariable identifies the standard error of a master whose console shows its workers' records.
const ConsoleVariable = "_LOGBRAID_CONSOLE"

// signalCause is the cause of a context of [SignalContext].
type signalCause struct{ signal syscall.Signal }

func (c signalCause) Error() string { return c.signal.String() + " signal received" }
func (signalCause) Unwrap() error   { return context.Canceled }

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
		cancel(signalCause{sig.(syscall.Signal)})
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

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/process"
)

// blockedWriteTimeout is how long an interrupted program waits for its output, such as a terminal stopped with Ctrl-S.
const blockedWriteTimeout = time.Second

// A Read is the part of a command that reads a log and prints as it goes.
type Read struct {
	Stdout, Stderr io.Writer
	// Endless reports whether a signal is the normal end of the read. It may be called while the read is still running.
	Endless func() bool
}

// Run runs do until it returns, the program is interrupted, or the reader of Stdout closes it. Unless the read is endless, a
// signal is reported on Stderr, and the result is an [ExitError] with the code that a shell gives to that signal.
func (r Read) Run(ctx context.Context, do func(ctx context.Context) error) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	err := untilInterrupted(ctx, r.Stdout, do)
	// A signal counts even if do has succeeded: Ctrl-C also ends the writer of a pipe, which looks like the end of the log.
	signal.Stop(signals)
	if err != nil || len(signals) == 0 || r.Endless() {
		return err
	}
	r.reportInterruption()
	return &ExitError{Code: process.SignalExitCode(<-signals)}
}

// reportInterruption gives up on a blocked Stderr, which may be the same full pipe as Stdout.
func (r Read) reportInterruption() {
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		fmt.Fprintln(ErrorWriter(r.Stderr), program.Name()+": interrupted before the end of the log")
	}()
	select {
	case <-printed:
	case <-time.After(blockedWriteTimeout):
	}
}

// untilInterrupted runs do until it returns, the program is interrupted, or the reader of stdout closes it. The last two are
// not errors.
func untilInterrupted(ctx context.Context, stdout io.Writer, do func(ctx context.Context) error) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	// A closed output must not call stop. A signal often follows, and would then kill the program before it has saved its
	// state.
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	// If the reader exits early, a write should fail instead of killing the program.
	signal.Ignore(syscall.SIGPIPE)
	if f, ok := stdout.(*os.File); ok {
		go func() {
			if output.WaitHangUp(f) {
				hangUp()
			}
		}()
	}
	ended := make(chan error, 1)
	go func() { ended <- do(ctx) }()
	var err error
	select {
	case err = <-ended:
	case <-ctx.Done():
		select {
		case err = <-ended:
		case <-time.After(blockedWriteTimeout):
		}
	}
	if platform.IsBrokenPipe(err) || ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

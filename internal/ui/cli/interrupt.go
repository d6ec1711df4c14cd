package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/worker/output"
)

// UntilInterrupted calls do until it returns, or the program is interrupted, or nobody reads its output any more. The last two
// are how such a program is meant to end.
func UntilInterrupted(ctx context.Context, stdout io.Writer, do func(ctx context.Context) error) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	// Not stop: the signal that comes with a closed output would then kill the program before it has saved its state.
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	// A reader who has enough is an error of the write, and no more.
	signal.Ignore(syscall.SIGPIPE)
	if f, ok := stdout.(*os.File); ok {
		go func() {
			if output.HungUp(f) {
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
		case <-time.After(time.Second): // the terminal was stopped with Ctrl-S
		}
	}
	if platform.IsBrokenPipe(err) || ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

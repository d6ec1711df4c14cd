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

// UntilInterrupted runs do until it returns, the program is interrupted, or the reader of stdout closes it. The last two are
// the normal ways to end such a program, and are not errors.
func UntilInterrupted(ctx context.Context, stdout io.Writer, do func(ctx context.Context) error) error {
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
		case <-time.After(time.Second): // do is blocked, for example on a terminal stopped with Ctrl-S
		}
	}
	if platform.IsBrokenPipe(err) || ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"
)

// A worker that a signal has stopped is logged at info, so no other cause may pass for one.
func TestIsSignal(t *testing.T) {
	ctx, stop := signal.NotifyContext(t.Context(), syscall.SIGUSR1)
	defer stop()
	must(t, syscall.Kill(os.Getpid(), syscall.SIGUSR1))
	<-ctx.Done()
	for cause, want := range map[error]bool{
		context.Cause(ctx): true,
		fmt.Errorf("%w, stopping", context.Cause(ctx)): true,
		errors.New("terminated signal received"):       true, // publisher.Main
		errors.New("antenna 3: no signal received"):    false,
		context.DeadlineExceeded:                       false,
	} {
		if isSignal(cause) != want {
			t.Errorf("%v: want %v", cause, want)
		}
	}
}

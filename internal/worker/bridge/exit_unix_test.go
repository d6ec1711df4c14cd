//go:build unix

package bridge

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"testing"
)

// In Go 1.26.0 the cause does not match context.Canceled, so ExitFor depends on IsNotifyContextCause there.
func TestCauseOfTheProgramsOwnSignalContextIsAStop(t *testing.T) {
	own, stop := signal.NotifyContext(t.Context(), syscall.SIGUSR1)
	defer stop()
	if err := syscall.Kill(os.Getpid(), syscall.SIGUSR1); err != nil {
		t.Fatal(err)
	}
	<-own.Done()
	cause := context.Cause(own)
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(signalCause{syscall.SIGTERM})
	for _, c := range []struct {
		err              error
		hasCause, failed bool
	}{
		{cause, true, false},
		{fmt.Errorf("get orders: %w", cause), true, false},
		{errors.Join(nil, fmt.Errorf("get orders: %w", cause)), true, false},
		{errors.Join(cause, io.ErrShortWrite), true, true},
		{errors.New(cause.Error()), false, true},
	} {
		if got := IsNotifyContextCause(c.err); got != c.hasCause {
			t.Errorf("%q has the cause: %v, want %v", c.err, got, c.hasCause)
		}
		if got := ExitFor(ctx, c.err).Failed; got != c.failed {
			t.Errorf("%q is a failure: %v, want %v", c.err, got, c.failed)
		}
	}
}

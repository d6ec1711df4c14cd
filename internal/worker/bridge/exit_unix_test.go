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
		err    error
		failed bool
	}{
		{cause, false},
		{fmt.Errorf("get orders: %w", cause), false},
		{errors.Join(nil, fmt.Errorf("get orders: %w", cause)), false},
		{errors.Join(cause, io.ErrShortWrite), true},
		{errors.New(cause.Error()), true},
	} {
		if got := ExitFor(ctx, c.err).Failed; got != c.failed {
			t.Errorf("%q is a failure: %v, want %v", c.err, got, c.failed)
		}
	}
}

package cli

import (
	"context"
	"os"
	"runtime"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A parent often stops a command by closing its output and sending a signal, and the signal may be handled second. If the
// signal is not caught, it kills the test process.
func TestSignalAfterClosedOutputIsCaught(t *testing.T) {
	for range 100 {
		r, w, err := os.Pipe()
		testutil.Must(t, err)
		r.Close()
		err = untilInterrupted(t.Context(), w, func(ctx context.Context) error {
			<-ctx.Done()
			runtime.LockOSThread() // a signal to its own thread is handled before the call returns
			defer runtime.UnlockOSThread()
			return syscall.Tgkill(os.Getpid(), syscall.Gettid(), syscall.SIGTERM)
		})
		w.Close()
		testutil.Must(t, err)
	}
}

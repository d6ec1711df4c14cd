package cli

import (
	"context"
	"os"
	"runtime"
	"syscall"
	"testing"
)

// Whoever ends a reader often closes its output and sends a signal, and the signal may be handled second. If it
// is not caught, it ends this test's process.
func TestSignalAfterHangUpLetsTheCommandFinish(t *testing.T) {
	for range 100 {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		r.Close()
		err = UntilInterrupted(t.Context(), w, func(ctx context.Context) error {
			<-ctx.Done()
			runtime.LockOSThread() // a signal to its own thread is handled before the call returns
			defer runtime.UnlockOSThread()
			return syscall.Tgkill(os.Getpid(), syscall.Gettid(), syscall.SIGTERM)
		})
		w.Close()
		if err != nil {
			t.Fatal(err)
		}
	}
}

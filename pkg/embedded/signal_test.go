//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	ossignal "os/signal"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A worker that a signal has stopped is logged at info, so no other cause may be mistaken for a signal.
func TestOtherCancelCausesAreNotMistakenForSignal(t *testing.T) {
	signalled, stop := ossignal.NotifyContext(t.Context(), syscall.SIGUSR1)
	defer stop()
	testutil.Must(t, syscall.Kill(os.Getpid(), syscall.SIGUSR1))
	<-signalled.Done()
	levels := map[error]string{
		context.Cause(signalled):                         "info",
		fmt.Errorf("stop: %w", context.Cause(signalled)): "info",
		errors.New("terminated signal received"):         "info", // publisher.Main
		errors.New("antenna 3: no signal received"):      "warn",
	}
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	for cause := range levels {
		ctx, cancel := context.WithCancelCause(t.Context())
		cmd := m.Command(ctx, "w1", "sh", "-c", "trap 'exit 0' TERM; echo up; while sleep 0.02; do :; done")
		out, err := cmd.StdoutPipe()
		testutil.Must(t, errors.Join(err, cmd.Start()))
		_, err = out.Read(make([]byte, 1))
		testutil.Must(t, err)
		cancel(cause)
		_ = cmd.Wait()
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	all := readLog(t, dir)
	for cause, want := range levels {
		if e, _ := find(all, func(e entry) bool { return e.Error == cause.Error() }); e.Level != want {
			t.Errorf("%v: level %q, want %s", cause, e.Level, want)
		}
	}
}

package diagnostics

import (
	"io"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMessagesWaitForAnotherProcessesLine(t *testing.T) {
	for name, newLogger := range map[string]func(io.Writer, slog.Level) *slog.Logger{
		"logfmt": Logfmt, "verbatim": Verbatim, "sentences": Sentences,
	} {
		r, w, err := os.Pipe()
		testutil.Must(t, err)
		t.Cleanup(func() { _, _ = r.Close(), w.Close() })
		// A lock of the open file conflicts with this process's turns, as another process's turn does.
		lock := func(kind int16, length int64) error {
			return unix.FcntlFlock(w.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind, Len: length})
		}
		synctest.Test(t, func(t *testing.T) {
			const turn = time.Second
			began := time.Now()
			testutil.Must(t, lock(unix.F_WRLCK, began.UnixNano()))
			time.AfterFunc(turn, func() { _ = lock(unix.F_UNLCK, 0) })
			newLogger(w, slog.LevelWarn).Warn("cannot connect")
			if got := time.Since(began); got < turn {
				t.Errorf("%s: wrote after %v, want after %v", name, got, turn)
			}
		})
	}
}

package overview

import (
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// From another host of a shared file system, a collector's lock is visible, but its socket does not answer.
func TestLogIsNotFinishedWhileItsLockIsHeld(t *testing.T) {
	dirs := []string{t.TempDir()}
	testutil.Must(t, os.Mkdir(layout.StatePath(dirs[0]), 0o700))
	lock := testutil.Value(filesystem.OS{}.Lock(layout.StatePath(dirs[0], layout.LockFile)))
	view := func() View {
		w := Config{Dirs: dirs, Report: NewReportFunc(t.Context(), dirs)}.Start()
		defer w.Close()
		return w.View()
	}
	host := testutil.Value(os.Hostname())
	if v := view(); v.NoCollector || v.RunningOn != host || !strings.Contains(v.Headline, "running on "+host) {
		t.Errorf("got finished=%v and %q, want a log that is running on %s", v.NoCollector, v.Headline, host)
	}
	_, err := control.TasksIn(t.Context(), dirs, 0)
	if err == nil || !strings.Contains(err.Error(), "on host "+host) || strings.Contains(err.Error(), "--http") {
		t.Errorf("tasks: got %v, want the host, and no advice to use --http", err)
	}

	testutil.Must(t, lock.Close())
	if v := view(); !v.NoCollector || v.RunningOn != "" {
		t.Errorf("without the lock: got finished=%v and %q, want a finished log", v.NoCollector, v.Headline)
	}
}

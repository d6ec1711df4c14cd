package embedded

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestScanDrainsOnlyWithCause(t *testing.T) {
	m := start(t, testConfig(t.TempDir()))
	r := m.reaper
	r.stop()
	<-r.done
	ctx := testutil.Context(t)
	dir := m.stateDir.bufferDir()
	id := record.Identity{App: "etl", Worker: "w1", Run: m.newRunID()}
	held, err := ring.Create(filepath.Join(dir, ring.FileName(id)), 1<<20, ring.Owner{Identity: id, SubjectPrefix: m.cfg.Prefix})
	testutil.Must(t, err)

	orphan := sender.TasksPath(filepath.Join(dir, "gone"+ring.Suffix)) // any drain removes it
	check := func(when string, want bool, action func()) {
		t.Helper()
		testutil.Must(t, os.WriteFile(orphan, nil, 0o600))
		r.nextDrain = time.Now().Add(time.Hour)
		action()
		if _, err := os.Stat(orphan); os.IsNotExist(err) != want {
			t.Errorf("%s: got drained %t, want %t", when, !want, want)
		}
	}
	check("every buffer is locked", false, func() { r.scan(ctx) })
	check("the interval is over", true, func() {
		r.nextDrain = time.Now()
		r.scan(ctx)
	})
	check("a worker has exited", true, func() {
		m.handleExit(exitState{Worker: "w2", PID: os.Getpid(), Exit: &ending.ProcessEnd{Status: 3}})
		r.scan(ctx)
	})
	check("a buffer is unlocked", true, func() {
		testutil.Must(t, held.Close())
		r.scan(ctx)
	})
	check("the master closes", true, func() { testutil.Must(t, m.Close(ctx)) })
}

package embedded

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// exitWithLockedBuffer reports the exit of a worker whose buffer the test then holds. The master scans next in Close.
func exitWithLockedBuffer(t *testing.T, m *Master) (held *ring.Ring) {
	m.reaper.stop()
	<-m.reaper.done
	w := startRole(t, "leave", m.WorkerEnv("w1")...)
	w.Line()
	buffer := m.listWorkerBuffers("w1")[0]
	testutil.Until(t, "the acknowledgement", func() bool { return buffer.RecountUnacked() == 0 })
	testutil.Must(t, w.Stdin.Close())
	m.Exited("w1", w.Wait())
	testutil.Until(t, "the buffer's lock", func() bool {
		var err error
		held, _, err = ring.OpenLeftover(buffer.Path)
		return err == nil
	})
	return held
}

func checkDeathIsLogged(t *testing.T, dir string) {
	t.Helper()
	all := readLog(t, dir)
	if _, ok := find(all, func(e entry) bool { return e.Worker == "w1" && e.DeadRun != "" }); !ok {
		t.Errorf("got no death record of w1: %+v", all)
	}
}

func TestCloseWaitsForLockOfExitedWorker(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	held := exitWithLockedBuffer(t, m)
	m.reaper.lockTimeout = time.Hour
	closed := make(chan error, 1)
	go func() { closed <- m.Close(testutil.Context(t)) }()
	scans := map[time.Time]bool{}
	testutil.Until(t, "a whole scan in Close", func() bool {
		m.reaper.mu.Lock()
		defer m.reaper.mu.Unlock()
		scans[m.reaper.scannedAt] = true
		return len(scans) > 2 || len(closed) > 0
	})
	testutil.Must(t, held.Close())
	testutil.Must(t, <-closed)
	checkDeathIsLogged(t, dir)
}

func TestCloseLeavesBufferThatStaysLocked(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	held := exitWithLockedBuffer(t, m)
	m.reaper.lockTimeout = pollEvery
	testutil.Must(t, m.Close(testutil.Context(t)))
	testutil.Must(t, held.Close())

	testutil.Must(t, start(t, testConfig(dir)).Close(testutil.Context(t)))
	checkDeathIsLogged(t, dir)
}

// joinWithLockedBuffer starts a master that joins a new log in dir, and reports the death of a worker whose buffer the test holds.
func joinWithLockedBuffer(t *testing.T, dir string, lockTimeout time.Duration) (joined *Master, held *ring.Ring) {
	cfg := testConfig(dir)
	cfg.Listen = "127.0.0.1:0"
	t.Setenv("LOGBRAID_JOIN", testutil.Value(start(t, cfg).JoinToken()))
	t.Setenv("LOGBRAID_BUFFER_DIR", t.TempDir())
	joined, err := startForMain(t.Context(), nil)
	testutil.Must(t, err)
	joined.reaper.lockTimeout = lockTimeout

	id := record.Identity{App: "etl", Worker: "w1", Run: joined.newRunID()}
	path := filepath.Join(joined.stateDir.bufferDir(), ring.FileName(id))
	held, err = ring.Create(path, 1<<20, ring.Owner{Identity: id, SubjectPrefix: joined.cfg.Prefix})
	testutil.Must(t, err)
	joined.handleExit(exitState{Worker: "w1", PID: os.Getpid(), Exit: &ending.ProcessEnd{Status: 3}})
	return joined, held
}

func TestJoinedMasterWaitsForLockOfExitedWorker(t *testing.T) {
	dir := t.TempDir()
	m, held := joinWithLockedBuffer(t, dir, time.Hour)
	if pending := m.mode().(*remoteMode).deaths.deliver(testutil.Context(t)); pending != 1 {
		t.Errorf("got %d pending deaths while the buffer is locked, want 1", pending)
	}
	testutil.Must(t, held.Close())
	testutil.Must(t, m.Close(testutil.Context(t)))
	checkDeathIsLogged(t, dir)
}

func TestJoinedMasterLogsDeathIfBufferStaysLocked(t *testing.T) {
	dir := t.TempDir()
	m, held := joinWithLockedBuffer(t, dir, pollEvery)
	testutil.Must(t, m.Close(testutil.Context(t)))
	testutil.Must(t, held.Close())
	checkDeathIsLogged(t, dir)
}

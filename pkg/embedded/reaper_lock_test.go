package embedded

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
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

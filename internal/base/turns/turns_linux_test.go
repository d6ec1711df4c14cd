package turns

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const holderVariable = "TEST_TURN_HOLDER"

func TestMain(m *testing.M) {
	if os.Getenv(holderVariable) != "" {
		Of(os.Stdout).Take()
		_, _ = os.Stdout.Write(make([]byte, 1<<20)) // more than a pipe holds
		return
	}
	hermetic.Run(m.Run)
}

func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	return r, w
}

// lockAsAnotherProcess takes a lock of the open file, which conflicts with this process's record locks too.
func lockAsAnotherProcess(w *os.File, kind int16, start, length int64) error {
	return unix.FcntlFlock(w.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind, Start: start, Len: length})
}

func timeOfTake(c *Console) time.Duration {
	began := time.Now()
	c.Take()
	return time.Since(began)
}

func TestOnlyPipesAndSocketsNeedTurns(t *testing.T) {
	file := testutil.Value(os.Create(filepath.Join(t.TempDir(), "out")))
	defer file.Close()
	if Of(file) != nil || Of(new(bytes.Buffer)) != nil || Of((*os.File)(nil)) != nil {
		t.Error("got a Console for a file, a buffer or nil, want none")
	}
}

func TestTakeWaitsHoweverSlowTheReaderIs(t *testing.T) {
	_, w := newPipe(t)
	size := testutil.Value(unix.FcntlInt(w.Fd(), unix.F_SETPIPE_SZ, 1))
	testutil.Value(w.Write(make([]byte, size)))
	synctest.Test(t, func(t *testing.T) {
		const wait = 3 * patience * step
		testutil.Must(t, lockAsAnotherProcess(w, unix.F_WRLCK, 0, time.Now().UnixNano()))
		time.AfterFunc(wait, func() { _ = lockAsAnotherProcess(w, unix.F_UNLCK, 0, 0) })
		c := Of(w)
		if got := timeOfTake(c); got < wait {
			t.Errorf("took the turn after %v, want after %v", got, wait)
		}
		c.Release()
	})
}

func TestIdleHolderIsPassedOnceAndTheOthersStillTakeTurns(t *testing.T) {
	_, w := newPipe(t)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now().UnixNano()
		testutil.Must(t, lockAsAnotherProcess(w, unix.F_WRLCK, 0, began))
		c := Of(w)
		if got := timeOfTake(c); got < patience*step {
			t.Errorf("passed the holder after %v, want after %v", got, patience*step)
		}
		if lockAsAnotherProcess(w, unix.F_WRLCK, 0, time.Now().UnixNano()) == nil {
			t.Error("another process got the turn too")
		}
		c.Release()
		if got := timeOfTake(c); got != 0 {
			t.Errorf("the next turn took %v, want no wait", got)
		}
		c.Release()
		testutil.Must(t, lockAsAnotherProcess(w, unix.F_WRLCK, 0, time.Now().UnixNano()))
	})
}

func TestProgramMayLockItsConsoleItself(t *testing.T) {
	_, w := newPipe(t)
	testutil.Must(t, lockAsAnotherProcess(w, unix.F_WRLCK, 0, 0))
	synctest.Test(t, func(t *testing.T) {
		c := Of(w)
		if got := timeOfTake(c); got != 0 {
			t.Errorf("waited for %v, want no wait", got)
		}
		c.Release()
	})
}

// The pipe stays full, so only the holder's state ends the wait.
func TestHolderThatIsStoppedOrKilledInMidWriteIsPassed(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		r, w := newPipe(t)
		holder := exec.Command(testutil.Value(os.Executable()))
		holder.Env = append(os.Environ(), holderVariable+"=1")
		holder.Stdout = w
		testutil.Must(t, holder.Start())
		t.Cleanup(func() { _, _ = holder.Process.Kill(), holder.Wait() })
		testutil.Value(r.Read(make([]byte, 1)))
		if lockAsAnotherProcess(w, unix.F_WRLCK, 0, 1) == nil {
			t.Fatal("the holder has no turn")
		}
		testutil.Must(t, holder.Process.Signal(signal))
		c := Of(w)
		c.Take()
		c.Release()
	}
}

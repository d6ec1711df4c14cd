package pymodule

import (
	"io"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// afterLifelineCloses runs a script whose stdout stands for the lifeline, and returns its pid once that is closed.
func afterLifelineCloses(t *testing.T, script string) (pid int) {
	cmd := exec.Command("sh", "-c", script)
	input, err := cmd.StdinPipe()
	testutil.Must(t, err)
	lifeline, err := cmd.StdoutPipe()
	testutil.Must(t, err)
	testutil.Must(t, cmd.Start())
	t.Cleanup(func() {
		input.Close()
		_ = cmd.Wait()
	})
	_, err = io.Copy(io.Discard, lifeline)
	testutil.Must(t, err)
	return cmd.Process.Pid
}

// Any wait would give the new program time to finish, which would look like a death.
func TestExecIsNoDeath(t *testing.T) {
	pid := afterLifelineCloses(t, "exec cat >/dev/null")
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		if alive := awaitDetachOrExit(pid, t.TempDir()); !alive || time.Since(began) != 0 {
			t.Errorf("got %t after %v, want true at once", alive, time.Since(began))
		}
	})
}

// The lifeline closes a moment before the process is a zombie.
func TestKillIsADeath(t *testing.T) {
	for range 50 {
		if awaitDetachOrExit(afterLifelineCloses(t, "kill -9 $$"), t.TempDir()) {
			t.Fatal("a killed process counts as detached")
		}
	}
}

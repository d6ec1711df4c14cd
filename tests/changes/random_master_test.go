//go:build unix

package changes

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// This is TestRandomChanges for masters. The embedded command is started repeatedly, and usually killed while its workers
// log. They outlive it, and the next master writes their records.
func TestRandomChangesBetweenMasterStarts(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const each = 8
	for i := range uint64(max(*rounds/each/2, 1)) {
		s := *seed + i
		t.Run(fmt.Sprintf("seed %d", s), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, s)
			for range each {
				w.masterRound()
			}
			w.lastMaster()
		})
	}
}

// master starts the embedded command with the current settings and the given arguments.
func (w *world) master(command ...string) *harness.Process {
	w.t.Helper()
	// The app changes, too: by default it is the command's name.
	return harness.Start(w.t, harness.Command{Name: "embedded", Args: append(w.settings("embedded"), command...),
		Env: []string{"JOB_LEDGERS=" + w.ledgers, "LOGBRAID_OVERFLOW=block", "LOGBRAID_BLOCK_TIMEOUT=10m"}})
}

func (w *world) glob(dir, pattern string) int {
	w.t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	testutil.Must(w.t, err)
	return len(files)
}

func (w *world) masterRound() {
	w.t.Helper()
	self, err := os.Executable()
	testutil.Must(w.t, err)
	before := w.glob(w.ledgers, "*.ledger")
	m := w.master("-n", "3", "--", self)
	w.killed = w.random.IntN(3) > 0
	if w.killed {
		harness.Until(w.t, "the workers to begin", func() bool { return w.glob(w.ledgers, "*.ledger") == before+3 || m.Exited() })
		time.Sleep(time.Duration(w.random.IntN(50)) * time.Millisecond) // randomizes the moment of the kill
		m.Kill()
	} else {
		m.WaitOK()
	}
	c := pick(w, changes[:4]...)
	w.t.Logf("change: %s", c.what)
	if err := c.do(w); err != nil {
		w.t.Fatalf("change %s: %v", c.what, err)
	}
	w.neighbour.actBetweenStarts()
	w.commands = filepath.Dir(harness.Program(w.t, "embedded"))
}

// lastMaster runs a master until the workers of all killed ones have ended. Its exit code must report a complete log.
func (w *world) lastMaster() {
	w.t.Helper()
	signs := w.t.TempDir()
	m := w.master("--", "sh", "-c", `: >"$0/begun"; until [ -e "$0/enough" ] || ! [ -d "$0" ]; do sleep 0.05; done`, signs)
	buffers := filepath.Join(w.dir, ".logbraid", "buffer")
	harness.Until(w.t, "all workers but the last to have ended", func() bool {
		return w.glob(signs, "begun") == 1 && w.glob(buffers, "*.ring") <= 1
	})
	testutil.Must(w.t, os.WriteFile(filepath.Join(signs, "enough"), nil, 0o600))
	m.WaitOK()
	w.neighbour.finishTools()
	w.checkOutputs()
	harness.Check(w.t, w.ledgers, w.log())
	w.neighbour.checkExpiry(func() { w.master("--", "true").WaitOK() })
}

//go:build unix

package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// "top" runs on a real terminal next to an embedded master. It lists the worker, and Enter shows the worker's log.
func TestTop(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "logs")
	m := harness.StartMaster(t, harness.MasterSpec{Dir: dir})
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, m.WorkerEnv("w1"))
	w.Log(1)

	exe, err := os.Executable()
	testutil.Must(t, err)
	cmd := exec.CommandContext(t.Context(), exe, "top", "--dir", dir)
	cmd.Env = append(os.Environ(), asProgram+"=1")
	terminal := harness.OnTerminal(t, cmd)
	terminal.WaitFor("arriving")
	terminal.Press("/w1\r")
	terminal.WaitFor("etl/w1")
	terminal.Press("\r")
	terminal.WaitFor("etl.load")
	terminal.Press("q")
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}

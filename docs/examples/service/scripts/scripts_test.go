//go:build unix

package scripts

import (
	"errors"
	"os/exec"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
)

// logbraid: each test gets a master with a log directory of its own, so tests can run in parallel. Start leaves the
// default loggers alone. If your package keeps its master in a variable, set that in TestMain, with os.MkdirTemp for the
// directory, and close the master after the tests.
func startMaster(t *testing.T) *embedded.Master {
	t.Helper()
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: t.TempDir(), ConsoleErr: t.Output()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := m.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
	return m
}

func TestRunReturnsExitCode(t *testing.T) {
	t.Parallel()
	runner := Runner{Master: startMaster(t)}
	err := runner.Run("backup", "echo no space; exit 7")
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 7 {
		t.Errorf("got %v, want exit status 7", err)
	}
}

func TestRunWithPassthrough(t *testing.T) {
	t.Parallel()
	runner := Runner{Passthrough: true, Master: startMaster(t)}
	if err := runner.Run("backup", "true"); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}

//go:build unix

package process

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Catching signals affects the whole process, so this test runs in a subprocess.
func TestCatchSignalsCoversHighestSignal(t *testing.T) {
	const inChild = "TEST_CATCH_SIGNALS"
	if os.Getenv(inChild) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=2m")
		cmd.Env = append(os.Environ(), inChild+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	s := catchSignals()
	s.catchRemaining(false)
	last := syscall.Signal(maxSignal)
	testutil.Must(t, syscall.Kill(os.Getpid(), last))
	for sig := range s.incoming {
		if sig == last {
			return
		}
	}
}

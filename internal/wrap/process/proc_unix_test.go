//go:build unix

package process

import (
	"bytes"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A signal may be sent after a command has exited and before it is reaped.
func TestSignalToAGroupOfZombiesIsNoError(t *testing.T) {
	cmd := exec.Command("sh", "-c", "exit")
	setNewGroup(cmd)
	g, err := startGroup(cmd)
	testutil.Must(t, err)
	defer func() { _ = cmd.Wait() }()
	for state := []byte(nil); !bytes.Contains(state, []byte("Z")); {
		if state, err = exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(cmd.Process.Pid)).Output(); err != nil {
			t.Skip("needs ps:", err)
		}
	}
	if err := g.signal(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
}

package publisher

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestStoppedFirstProcessExitsWithTheSignalsCode(t *testing.T) {
	namespaces := &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getuid(), HostID: os.Getuid(), Size: 1}},
	}
	probe := exec.Command("true")
	probe.SysProcAttr = namespaces
	if err := probe.Run(); err != nil {
		t.Skip("cannot create a PID namespace:", err)
	}
	cmd := testutil.Self(childEnv + "=context")
	cmd.SysProcAttr = namespaces
	child := testutil.Start(t, cmd)
	child.Line()
	testutil.Must(t, cmd.Process.Signal(syscall.SIGTERM))
	if state := child.Wait().String(); state != "exit status 143" {
		t.Errorf("ended with %q, want exit status 143", state)
	}
}

// A shell starts a background job with SIGINT ignored. The Go runtime goes back to that once the handlers are removed.
func TestInheritedIgnoredSignalGivesItsCode(t *testing.T) {
	cmd := exec.Command("sh", "-c", `trap "" INT; exec "$0"`, testutil.Value(os.Executable()))
	cmd.Env = append(os.Environ(), childEnv+"=notified")
	child := testutil.Start(t, cmd)
	child.Line()
	testutil.Must(t, cmd.Process.Signal(os.Interrupt))
	if state := child.Wait().String(); state != "exit status 130" {
		t.Errorf("ended with %q, want exit status 130", state)
	}
}

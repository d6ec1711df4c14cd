package process

import (
	"io"
	"os/exec"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The guard of a killed wrapper holds the descriptors that it has inherited, such as the lock of flock(1).
func TestAbandonedKillGuardEndsWithTheCommand(t *testing.T) {
	t.Parallel()
	for name, isReaped := range map[string]bool{"reaped": true, "zombie": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			guard := startKillGuard()
			defer guard.stop()
			command := exec.Command("sleep", "600")
			setNewGroup(command)
			testutil.Must(t, command.Start())
			defer command.Wait()
			defer signalGroup(command.Process, syscall.SIGKILL)
			daemon := exec.Command("sleep", "600")
			daemon.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: command.Process.Pid}
			testutil.Must(t, daemon.Start())

			guard.watch(command.Process)
			testutil.Must(t, guard.toSentinel.(io.Closer).Close()) // as the wrapper's death does
			testutil.Must(t, command.Process.Kill())
			if isReaped {
				_ = command.Wait()
			}
			testutil.Until(t, "the end of the guard", func() bool {
				return platform.ProcessExited(guard.sentinel.Process.Pid) && platform.ProcessExited(guard.killer.Process.Pid)
			})

			testutil.Must(t, daemon.Process.Signal(syscall.SIGTERM))
			_ = daemon.Wait()
			if got, want := ExitCode(daemon.ProcessState), SignalExitCode(syscall.SIGTERM); got != want {
				t.Errorf("got the daemon's exit code %d, want %d: the guard must not kill it", got, want)
			}
		})
	}
}

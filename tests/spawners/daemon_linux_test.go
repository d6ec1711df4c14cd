package spawners

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// daemonMain daemonizes as go-daemon's Reborn does: it starts itself again in a new session, and the parent exits.
// With EARLY_MASTER, the parent starts a master too, and is still there when the daemon starts its own.
func daemonMain() {
	ctx := context.Background()
	early := os.Getenv("EARLY_MASTER") != ""
	if os.Getenv("IS_DAEMON") == "" {
		if early {
			testutil.Value(embedded.FromEnv(ctx))
		}
		daemon := exec.Command(os.Args[0])
		daemon.Env = append(os.Environ(), "IS_DAEMON=1")
		daemon.Stdout = os.Stdout // tells the test when the daemon has ended
		daemon.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if err := daemon.Start(); err != nil {
			panic(err)
		}
		if early {
			_ = daemon.Wait()
		}
		os.Exit(0)
	}

	m, err := embedded.FromEnv(ctx)
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	defer m.Close(ctx)
	publisher.Info("serving")
	if err := m.Command(ctx, "load", "echo", "loaded").Run(); err != nil {
		panic(err)
	}
}

func TestDaemonStartsTheMaster(t *testing.T) {
	p := start(t, "daemon", t.TempDir())
	p.wait(0)
	p.expectRecords(1, "master", `"msg":"serving"`)
	p.expectRecords(1, "load", `"msg":"loaded"`)
	p.expectJobs("ended")
	p.expectClean()
}

func TestMasterInParentOfDaemonFails(t *testing.T) {
	p := start(t, "daemon", t.TempDir(), "EARLY_MASTER=1")
	if got := p.Line(); !strings.Contains(got, embedded.ErrRunning.Error()) {
		t.Errorf("the daemon printed %q, want %q", got, embedded.ErrRunning)
	}
	p.wait(0)
	p.expectJobs("died")
}

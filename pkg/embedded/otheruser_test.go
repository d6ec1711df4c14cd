//go:build unix

package embedded

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A worker that may not read its token logs through standard error, and its records keep their fields.
func TestWorkerOfAnotherUserLogsViaStderr(t *testing.T) { testWorkerOfAnotherUser(t, false) }

func TestWorkerOfAnotherUserLogsViaTTY(t *testing.T) { testWorkerOfAnotherUser(t, true) }

func testWorkerOfAnotherUser(t *testing.T, tty bool) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	cmd := m.Command(t.Context(), "w1", os.Args[0])
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=worker", "LOGBRAID_FIELDS=trial=17")
	cmd.TTY = tty
	public, err := os.MkdirTemp("", "worker") // only its owner may enter the test's directories
	testutil.Must(t, err)
	defer os.RemoveAll(public)
	cmd.Path, cmd.Dir = filepath.Join(public, "worker"), public
	testutil.Must(t, os.Chmod(public, 0o755))
	testutil.Must(t, exec.Command("cp", os.Args[0], cmd.Path).Run()) // a hard link would share its mode with the test binary
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	testutil.Must(t, os.Chmod(cmd.Path, 0o755))
	testutil.Must(t, cmd.Run())
	testutil.Must(t, m.Close(testutil.Context(t)))
	all := readLog(t, dir)
	if count(all, func(e entry) bool {
		return e.Worker == "w1" && e.Logger == "work" && e.Level == "info" && e.Msg == "step" && e.I != nil && e.Trial == 17
	}) != 10 || count(all, func(e entry) bool { return e.Level != "info" }) != 0 {
		t.Errorf(`want 10 numbered "step" records of w1's logger work with trial 17, and no level but info; got %+v`,
			all)
	}
}

package spawners

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const nobody = 65534

// setuidMain drops its privileges, and runs until its input ends.
func setuidMain() {
	embedded.Main(func(context.Context, *embedded.Master) error {
		publisher.Info("step")
		if err := errors.Join(syscall.Setgroups(nil), syscall.Setgid(nobody), syscall.Setuid(nobody)); err != nil {
			return err
		}
		publisher.Info("step")
		_, err := io.ReadAll(os.Stdin)
		publisher.Info("step")
		return err
	})
}

// startAsRoot starts setuidMain with a log directory that belongs to owner.
func startAsRoot(t *testing.T, owner int, env ...string) *program {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir := t.TempDir()
	logs := filepath.Join(dir, "logs")
	testutil.Must(t, os.Chmod(filepath.Dir(dir), 0o755))
	testutil.Must(t, os.Mkdir(logs, 0o750))
	testutil.Must(t, os.Chown(logs, owner, owner))
	return start(t, "setuid", dir, env...)
}

func TestSetuidToTheDirectoryOwner(t *testing.T) {
	p := startAsRoot(t, nobody)
	testutil.Must(t, p.Stdin.Close())
	p.wait(0)
	p.expectRecords(3, "master", `"msg":"step"`)
	p.expectJobs("ok")
	p.expectClean()
}

func TestSetuidToAnotherUserNamesTheCause(t *testing.T) {
	p := startAsRoot(t, 0, "LOGBRAID_CLOSE_TIMEOUT=1s")
	testutil.Until(t, "the warning", func() bool { return strings.Contains(p.stderr.String(), "cannot write the log") })
	testutil.Must(t, p.Stdin.Close())
	p.wait(0)
	if !strings.Contains(p.stderr.String(), "not acknowledged") {
		t.Error("want a report of the undelivered records")
	}
	if text := p.stderr.String(); strings.Contains(text, "removed") || !strings.Contains(text, "permission denied") {
		t.Error("want a permission error, and no claim that a file was removed")
	}
}

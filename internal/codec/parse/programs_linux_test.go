package parse

import (
	"os"
	"os/exec"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// As root, the test of PostgreSQL gives a directory to another user. Here all directories above it are in a private mount.
func TestPostgresTestGivesAwayOnlyItsOwnDirectory(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "postgres")
	if exec.Command("unshare", "--mount", "sh", "-ec", `id postgres; mount -t tmpfs none /mnt; test -x "$0"`, os.Args[0]).Run() != nil {
		t.Skip("needs root, mount namespaces and the user postgres")
	}
	const script = `mount -t tmpfs -o mode=755 none /mnt; mkdir -p /mnt/home/tmp
		TMPDIR=/mnt/home/tmp/ "$0" -test.run '^TestPostgresOutputIsParsed$'; find /mnt ! -user root -o ! -perm 755`
	out, err := exec.Command("unshare", "--mount", "sh", "-ec", script, os.Args[0]).CombinedOutput()
	if err != nil || string(out) != "PASS\n" {
		t.Errorf("got %q and %v, want PASS and no changed directory", out, err)
	}
}

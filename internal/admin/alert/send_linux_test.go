package alert

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestAlertCommandIsHiddenFromProcessList(t *testing.T) {
	dir := t.TempDir()
	testutil.Must(t, runCommand(t.Context(), dir, "KEY='s3cret'\ncat - /proc/$$/cmdline >seen; env >>seen; true", "message"))
	seen, _ := os.ReadFile(filepath.Join(dir, "seen"))
	if !strings.HasPrefix(string(seen), "message\nsh\x00") || strings.Contains(string(seen), "s3cret") {
		t.Errorf("the command saw %.200q", seen)
	}
}

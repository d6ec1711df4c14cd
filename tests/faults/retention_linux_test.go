package faults

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func jobWith(t *testing.T, dir, handler string, command ...string) (output string) {
	t.Helper()
	args := append([]string{"--dir", dir, "--close-timeout", "2m", "--handler", "json://" + dir + "/" + handler, "--"}, command...)
	out, err := exec.Command(harness.Program(t, "embedded"), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", handler, err, out)
	}
	return string(out)
}

// The troubleshooting advice for a full disk, a restart with retention, must work.
func TestRetentionOnFullDisk(t *testing.T) {
	for _, name := range []string{"app.jsonl", "{worker}.jsonl"} {
		disk := tmpfs(t, 24<<20)
		dir := filepath.Join(disk.Dir, "logs")
		jobWith(t, dir, name+"?rotate=200KiB", "seq", "20000")
		fill(t, disk.Dir)
		jobWith(t, dir, name+"?rotate=200KiB&keep=2", "echo", "after")
		files, _ := filepath.Glob(dir + "/*.jsonl.*")
		out, err := exec.Command(harness.Program(t, "collector"), "verify", dir).CombinedOutput()
		if len(files) != 2 || err != nil {
			t.Errorf("%s: left are %q; verify: %v\n%s", name, files, err, out)
		}
	}
}

func TestRetentionWithoutRotationWarns(t *testing.T) {
	for handler, want := range map[string]bool{
		"app.jsonl?max_total=100KiB": true, "app.jsonl?max_age=30d&compress=gzip": true, "{worker}.jsonl?max_age=30d": false, "app.jsonl?keep=3&every=24h": false,
	} {
		if out := jobWith(t, t.TempDir(), handler, "true"); strings.Contains(out, "add rotate=") != want {
			t.Errorf("%s:\n%s", handler, out)
		}
	}
}

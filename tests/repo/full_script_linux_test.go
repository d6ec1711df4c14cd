package repo

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The step "lint" runs beside another, and has a second command after .ci/lint. Here that one always passes, and nothing is installed.
func TestFullScriptReportsAStepsFirstFailure(t *testing.T) {
	const script = `go() { :; }; dpkg-query() { printf installed; }; export -f go dpkg-query; "$BASH" .ci/full lint`
	for linter, passes := range map[string]bool{"true": true, "false": false} {
		dir := t.TempDir()
		testutil.Must(t, os.CopyFS(filepath.Join(dir, ".ci"), os.DirFS("../../.ci")))
		testutil.Must(t, os.WriteFile(filepath.Join(dir, ".ci/lint"), []byte("#!/bin/sh\n"+linter+"\n"), 0o755))
		testutil.Must(t, os.MkdirAll(filepath.Join(dir, "tests/typecheck"), 0o755))
		cmd := exec.Command(needs.Program(t, "bash"), "-c", script)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + dir}
		out, err := cmd.CombinedOutput()
		if (err == nil) != passes || strings.Contains(string(out), "FAILED: lint") == passes {
			t.Errorf("with the linter %s: got %v, want it to pass: %v\n%s", linter, err, passes, out)
		}
	}
}

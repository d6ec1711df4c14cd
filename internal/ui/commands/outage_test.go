//go:build unix

package commands

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestReadersReportACollectorThatIsCutOff(t *testing.T) {
	t.Parallel()
	collector, server, dir := startCollector(t, nil, "run")
	page := servePage(t, dir)
	awaitOutage := func(want bool) {
		t.Helper()
		harness.Until(t, "the outage to begin or end", func() bool {
			_, found := layout.ReadOutage(filepath.Join(dir, "logs"))
			return found == want
		})
	}
	check := func(wantCode int, commands ...string) {
		t.Helper()
		for _, args := range commands {
			for _, log := range []string{"logs", page.String()} {
				code, stdout, stderr := runProgram(t, dir, nil, append(strings.Fields(args), "--dir", log)...)
				if code != wantCode || strings.Contains(stdout+stderr, "have not been arriving") != (wantCode == 3) {
					t.Errorf("%s on %s: got exit code %d, want %d: %s%s", args, log, code, wantCode, stdout, stderr)
				}
			}
		}
	}
	server.Kill()
	awaitOutage(true)
	check(3, "logs", "logs --job last", "query --since 1s", "errors", "jobs", "jobs --tail 1", "logs --tail 1", "fields", "verify")
	check(0, "query --until "+time.Now().Add(-time.Hour).Format(time.RFC3339))
	if code, _, stderr := runProgram(t, dir, nil, "jobs", "--tail", "1", "--until", "1h"); code != 0 {
		t.Errorf("the tail of an earlier period: got exit code %d, want 0: %s", code, stderr)
	}
	copied := t.TempDir()
	testutil.Must(t, exec.Command("cp", "-R", filepath.Join(dir, "logs"), copied).Run())
	if code, _, stderr := runProgram(t, copied, nil, "query"); code != 0 {
		t.Errorf("a copy: got exit code %d, want 0: %s", code, stderr)
	}
	server.Restart()
	awaitOutage(false)
	check(0, "query", "verify")

	server.Kill()
	awaitOutage(true)
	collector.Kill()
	collector.Wait()
	check(0, "query")
}

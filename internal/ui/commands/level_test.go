//go:build unix

package commands

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Workers change their level, log the change, and revert it when it expires, even if the master has died by then.
func TestLevelCommandChangesAndRevertsLevels(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "logs")
	m := harness.StartMaster(t, harness.MasterSpec{Dir: dir})
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, m.WorkerEnv("w1"))
	w.Log(1)
	log := func(args ...string) string {
		_, stdout, _ := runProgram(t, t.TempDir(), nil, append([]string{"logs", "--dir", dir, "--json"}, args...)...)
		return stdout
	}

	code, stdout, stderr := runProgram(t, t.TempDir(), nil, "level", "etl.load=debug", "--for", "3s", "--worker", "w*", "--dir", dir)
	if code != 0 || !strings.Contains(stdout, "etl/w1 logs etl.load=debug until ") {
		t.Fatalf("exit code %d\n%s%s", code, stdout, stderr)
	}
	m.Kill()
	harness.StartMaster(t, harness.MasterSpec{Dir: dir})
	harness.Until(t, "the worker to take the level back", func() bool { return strings.Contains(log("--worker", "w1"), "level changed back") })
	changed, err := record.Parse([]byte(strings.SplitN(log("--worker", "w1", "--grep", "level changed "), "\n", 2)[0]))
	testutil.Must(t, err)
	back, err := record.Parse([]byte(log("--worker", "w1", "--grep", "changed back")))
	if err != nil || back.Time.Sub(changed.Time) < 2*time.Second {
		t.Errorf("%v: %s after %s", err, back, changed)
	}

	for _, args := range [][]string{{"level", "etl=loud"}, {"level", "reset", "-w", "w1"}, {"level", "debug", "--for", "25h"}, {"level", "debug", "--worker", "a,,b"}} {
		if code, _, stderr := runProgram(t, t.TempDir(), nil, append(args, "--dir", dir)...); code != 2 || !strings.Contains(stderr, "change levels") {
			t.Errorf("%v: exit code %d, %s", args, code, stderr)
		}
	}
	if code, _, stderr := runProgram(t, t.TempDir(), nil, "level", "debug", "--worker", "nobody", "--dir", dir); code != 1 || !strings.Contains(stderr, "no worker has answered") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

//go:build unix

package changes

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// logRecord holds the record fields that these tests use.
type logRecord struct {
	Msg, Worker, Run, Logger, Signal string
	PID, Trial                       int
	ExitStatus                       *int   `json:"exit_status"`
	DeadRun                          string `json:"dead_run"`
}

func readLog(t *testing.T, dir string) (all []logRecord) {
	t.Helper()
	text, _ := os.ReadFile(filepath.Join(dir, "app.jsonl")) // the file may not exist yet
	for line := range strings.Lines(string(text)) {
		var r logRecord
		if strings.HasSuffix(line, "\n") && json.Unmarshal([]byte(line), &r) == nil {
			all = append(all, r)
		}
	}
	return all
}

// job starts the embedded command with workers that have their own publishers. Each logs "up" and its PID, and then runs
// the script.
func job(t *testing.T, dir, script string, flags ...string) *harness.Process {
	t.Helper()
	args := append([]string{harness.Program(t, "embedded"), "--dir", dir, "-n", fmt.Sprint(workers)}, flags...)
	args = append(args, "--", "env", "LOGBRAID_CLOSE_TIMEOUT=1s", "WORKER_SCRIPT="+script, testutil.Value(os.Executable()))
	return harness.Start(t, harness.Command{Args: args, Env: []string{"LOGBRAID_FIELDS=trial=17"}})
}

// logScript is a worker of job. It logs the script's output, closes its publisher, and returns the script's exit code.
func logScript(script string) int {
	pub := testutil.Value(publisher.FromEnv())
	defer pub.Close(context.Background())
	pub.Logger("").Info(fmt.Sprint("up ", os.Getpid()))
	_ = pub.Flush(context.Background()) // the test waits for the record
	cmd := exec.Command("sh", "-c", script)
	out, _ := cmd.Output()
	for line := range strings.Lines(string(out)) {
		pub.Logger("").Info(strings.TrimSpace(line))
	}
	return cmd.ProcessState.ExitCode()
}

const workers = 4

// awaitWorkersUp waits until n workers have logged "up", and returns those records by PID.
func awaitWorkersUp(t *testing.T, dir string, n int) map[int]logRecord {
	t.Helper()
	said := map[int]logRecord{}
	harness.Until(t, fmt.Sprintf("%d workers to be up", n), func() bool {
		for _, r := range readLog(t, dir) {
			var pid int
			if _, err := fmt.Sscanf(r.Msg, "up %d", &pid); err == nil {
				said[pid] = r
			}
		}
		return len(said) == n
	})
	return said
}

// deaths returns the death records of the given processes, by PID, and checks that each process has one.
func deaths(t *testing.T, dir string, of map[int]logRecord) map[int]logRecord {
	t.Helper()
	all := map[int]logRecord{}
	for _, r := range readLog(t, dir) {
		run, ours := of[r.PID]
		if !ours || r.Logger != "logbraid" {
			continue
		}
		if r.DeadRun != run.Run || r.Worker != run.Worker || r.Trial != 17 {
			t.Errorf("the death of process %d (%s, run %s) is told as %+v", r.PID, run.Worker, run.Run, r)
		}
		all[r.PID] = r
	}
	if len(all) != len(of) {
		t.Errorf("%d of %d deaths are in the log", len(all), len(of))
	}
	return all
}

// Master and workers are killed, and started again at once under the same names.
func TestRestartLogsEachDeathOfKilledJob(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	first := job(t, dir, "while kill -0 $PPID 2>/dev/null; do sleep 0.1; done")
	killed := awaitWorkersUp(t, dir, workers)
	first.Kill()
	for pid := range killed {
		_ = syscall.Kill(-pid, syscall.SIGKILL)
	}
	again := job(t, dir, "exit 0")
	again.WaitOK()
	deaths(t, dir, killed)
}

// Workers fail after they have closed their publishers, whose buffers are gone by then.
func TestWorkerFailsAfterClosingPublisher(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	if code := job(t, dir, "exit 3").Wait(); code != 3 {
		t.Errorf("exit code %d", code)
	}
	for _, r := range deaths(t, dir, awaitWorkersUp(t, dir, workers)) {
		if r.ExitStatus == nil || *r.ExitStatus != 3 {
			t.Errorf("%+v", r)
		}
	}
}

// The master hangs while its workers exit cleanly with a large backlog. No death is reported, and nothing is missing.
func TestHungMasterCausesNoFalseDeathReport(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	end := filepath.Join(t.TempDir(), "end")
	master := job(t, dir, "until [ -e "+end+" ]; do sleep 0.05; done; seq 1 40000; echo last words", "--close-timeout", "1m")
	pids := awaitWorkersUp(t, dir, workers)
	master.Pause()
	testutil.Must(t, os.WriteFile(end, nil, 0o600))
	harness.Until(t, "the workers to end", func() bool {
		for pid := range pids {
			if state, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err == nil && !strings.Contains(string(state), ") Z ") {
				return false
			}
		}
		return true
	})
	master.Continue()
	master.WaitOK()
	last := 0
	for _, r := range readLog(t, dir) {
		if r.Msg == "last words" {
			last++
		}
		if _, ours := pids[r.PID]; ours {
			t.Errorf("a death is told: %+v", r)
		}
	}
	if last != workers {
		t.Errorf("the last words of %d workers are in the log", last)
	}
}

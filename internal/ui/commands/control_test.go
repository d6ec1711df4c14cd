//go:build unix

package commands

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
)

func TestHealthcheckFailsDuringStartup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	untilStderr(t, startProgram(t, dir, nil, "run", "--nats-url", fmt.Sprintf("nats://127.0.0.1:%d", freeport.Get(t))), "NATS connection")
	for _, command := range []string{"healthcheck", "stats"} {
		if code, _, stderr := runProgram(t, dir, nil, command); code != 1 || !strings.Contains(stderr, "is starting") || !strings.Contains(stderr, "NATS") {
			t.Errorf("%s: exit code %d: %s", command, code, stderr)
		}
	}
}

// Over NATS, stats are summed over all collectors, and partitions without a reply are named.
func TestStatsAndHealthcheckQueryAllCollectors(t *testing.T) {
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{})
	nc := server.Connect()
	ask := func(command string, wantCode int, want string) {
		t.Helper()
		if code, stdout, stderr := runProgram(t, t.TempDir(), nil, append(strings.Fields(command), "--nats-url", server.URL)...); code != wantCode || !strings.Contains(stdout+stderr, want) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", command, code, wantCode, want, stdout, stderr)
		}
	}
	answer := func(written uint64, taken ...int) {
		stats, _ := json.Marshal(collector.Stats{Connected: true, Totals: collector.Totals{Logged: written, Written: written}, Partitions: &collector.PartitionStats{Of: 4, Taken: taken}})
		if _, err := nc.Subscribe("logs-stats", func(m *nats.Msg) { _ = m.Respond(stats) }); err != nil || natsclient.Flush(nc) != nil {
			t.Fatal("subscribe:", err)
		}
	}
	ask("stats", 1, "no collector is running")
	answer(4000, 0, 1)
	ask("healthcheck", 1, "no collector answered for partitions 2-3")
	answer(711, 2, 3)
	ask("stats --json", 0, "4711")
	ask("healthcheck", 0, "ok")
}

func TestLevelWithoutCollectorNamesTheFlags(t *testing.T) {
	for _, levels := range []string{"debug", "reset"} {
		if code, _, stderr := runProgram(t, t.TempDir(), nil, "level", levels); code != 1 || !strings.Contains(stderr, "with --dir") {
			t.Errorf("%s: got exit code %d and %q, want 1 and the advice to use --dir", levels, code, stderr)
		}
	}
}

// A worker that does not reply in time is named, and the suggested command shows its late reply.
func TestLevelCommandReportsUnresponsiveWorkers(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "logs")
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, harness.StartMaster(t, harness.MasterSpec{Dir: dir}).WorkerEnv("w1"))
	w.Log(1)
	w.Flush()
	w.Pause()
	code, _, stderr := runProgram(t, filepath.Dir(dir), nil, "level", "debug", "--for", "1d", "--wait", "1s")
	_, hint, _ := strings.Cut(stderr, "late answers: collector ")
	if code != 1 || !strings.Contains(stderr, "no answer yet from etl/w1") {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	w.Continue()
	hint, _, _ = strings.Cut(hint, "\n")
	harness.Until(t, "the late answer", func() bool {
		_, stdout, _ := runProgram(t, filepath.Dir(dir), nil, strings.Fields(hint)...)
		return strings.Contains(stdout, "level changed")
	})
}

// If a handler's filter keeps the workers' replies out of the file, the error names the filter, not the workers.
func TestLevelErrorNamesHandlerFilter(t *testing.T) {
	t.Parallel()
	_, _, dir := startCollector(t, []string{"LOGBRAID_HANDLERS=json://logs/app.jsonl?level=error"})
	if code, _, stderr := runProgram(t, dir, nil, "level", "debug"); code != 1 || !strings.Contains(stderr, "only the records that pass level=error") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// "collector run" exits with the code of its verdict.
func TestCollectExitCodeFollowsVerdict(t *testing.T) {
	t.Parallel()
	p, server, dir := startCollector(t, nil)
	p.Pause()
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true, Payload: 200}, harness.PlainEnv(server.URL, "w1", "LOGBRAID_BUFFER=64KiB", "LOGBRAID_OVERFLOW=shed"))
	w.Log(2000)
	p.Continue()
	w.Finish()
	untilFile(t, filepath.Join(dir, "logs", "app.jsonl"), "records dropped")
	p.Signal(syscall.SIGTERM)
	if code := p.Wait(); code != 3 || !strings.Contains(p.Stderr(), "incomplete") {
		t.Errorf("exit code %d:\n%s", code, p.Stderr())
	}
}

func TestCollectRefusesAJoinToken(t *testing.T) {
	t.Parallel()
	if code, _, stderr := runProgram(t, t.TempDir(), []string{"LOGBRAID_JOIN=x"}, "run"); code != 2 || !strings.Contains(stderr, "is for workers") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

//go:build unix

package commands

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// createOrphanBuffer creates a leftover buffer file: it kills a worker that has logged n records with no collector running.
func createOrphanBuffer(t *testing.T, url, buffers string, n int) {
	t.Helper()
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, harness.PlainEnv(url, "w1", "LOGBRAID_BUFFER_DIR="+buffers))
	w.Log(n)
	w.Kill()
	if left := bufferFiles(t, buffers); len(left) != 1 {
		t.Fatalf("the worker left %v", left)
	}
}

func bufferFiles(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.ring"))
	testutil.Must(t, err)
	return files
}

func TestDrain(t *testing.T) {
	p, server, dir := startCollector(t, nil)
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
	buffers := t.TempDir()
	createOrphanBuffer(t, server.URL, buffers, 500)

	// Without a collector it waits, and can be interrupted.
	waiting := startProgram(t, t.TempDir(), nil, "drain", "--nats-url", server.URL, buffers)
	untilStderr(t, waiting, "connected to NATS")
	waiting.Signal(syscall.SIGINT)
	if code := waiting.Wait(); code != 1 || !strings.Contains(waiting.Stderr(), "stay for the next drain") {
		t.Errorf("interrupted: %d\n%s", code, waiting.Stderr())
	}
	if waiting.Stdout() != "" || strings.Contains(waiting.Stderr(), `"seq":`) {
		t.Errorf("interrupted: want no report and no records, got:\n%s", waiting.Output())
	}

	again := startProgram(t, dir, []string{"LOGBRAID_NATS_URL=" + server.URL})
	untilStderr(t, again, "msg=collecting")
	atEnd := startProgram(t, t.TempDir(), []string{"LOGBRAID_NATS_URL=" + server.URL}, "drain", "--at-end", "--json", buffers)
	untilStderr(t, atEnd, "waiting for SIGTERM")
	if left := bufferFiles(t, buffers); len(left) != 1 {
		t.Errorf("drained before the end: %v", left)
	}
	atEnd.Signal(syscall.SIGTERM)
	code := atEnd.Wait()
	var report sender.Report
	if err := json.Unmarshal([]byte(atEnd.Stdout()), &report); code != 0 || err != nil || len(report.Runs) != 1 {
		t.Fatalf("exit code %d, %v:\n%s", code, err, atEnd.Output())
	}
	if run := report.Runs[0]; run.App != "etl" || run.Worker != "w1" || run.Sent != 500 || run.Last < 500 {
		t.Errorf("%+v", run)
	}
	if left := bufferFiles(t, buffers); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
	text, err := os.ReadFile(filepath.Join(dir, "logs", "app.jsonl"))
	if n := strings.Count(string(text), `"worker":"w1"`); err != nil || n < 500 {
		t.Errorf("%d records in the log, %v", n, err)
	}

	code, stdout, _ := runProgram(t, t.TempDir(), nil, "drain", "--nats-url", server.URL, buffers)
	if code != 0 || !strings.Contains(stdout, "nothing to drain") {
		t.Errorf("again: %d, %s", code, stdout)
	}
}

func TestEphemeralDrainPrintsInAnOutageAndThenDelivers(t *testing.T) {
	t.Parallel()
	p, server, dir := startCollector(t, nil)
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
	buffers := t.TempDir()
	createOrphanBuffer(t, server.URL, buffers, 100)
	env := []string{"LOGBRAID_NATS_URL=" + server.URL}
	drain := startProgram(t, t.TempDir(), env, "drain", "--at-end", "--ephemeral", buffers)
	untilStderr(t, drain, "waiting for SIGTERM")
	drain.Signal(syscall.SIGTERM)
	untilStderr(t, drain, `"seq":100}`)

	startProgram(t, dir, env)
	drain.WaitOK()
	log := testutil.ReadFile(t, filepath.Join(dir, "logs", "app.jsonl"))
	printed := regexp.MustCompile(`(?m)^\{.*\n`).FindAllString(drain.Stderr(), -1)
	if len(printed) != 100 {
		t.Errorf("got %d printed records, want 100", len(printed))
	}
	for _, line := range printed {
		if n := strings.Count(log, line); n != 1 {
			t.Fatalf("got %d copies in the log, want 1: %s", n, line)
		}
	}
}

func TestDrainAtEndIsInterruptedOnlyByALaterTerm(t *testing.T) {
	p, server, _ := startCollector(t, nil)
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
	buffers := t.TempDir()
	createOrphanBuffer(t, server.URL, buffers, 1)
	drain := startProgram(t, t.TempDir(), nil, "drain", "--at-end", "--nats-url", server.URL, buffers)
	untilStderr(t, drain, "waiting for SIGTERM")

	began := time.Now()
	harness.Until(t, "a SIGTERM to end the drain", func() bool {
		drain.Signal(syscall.SIGTERM)
		return drain.Exited()
	})
	if lived := time.Since(began); lived < time.Second { // a slow machine only makes it longer
		t.Errorf("ended after %v, want it to survive the repeats of the first second", lived)
	}
	if left := bufferFiles(t, buffers); len(left) != 1 {
		t.Errorf("got the buffers %v, want the undelivered one", left)
	}
}

// A master with --buffer-dir keeps its buffers in its own subdirectory.
func TestDrainFindsTheBuffersOfAMaster(t *testing.T) {
	shared, log := t.TempDir(), t.TempDir()
	own := filepath.Join(shared, join.BufferDirPrefix+"1")
	leave := func(dir string) {
		r, err := ring.Create(filepath.Join(dir, "w1.ring"), 64<<10, ring.Owner{Identity: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}})
		testutil.Must(t, err)
		_ = r.Close()
	}
	err := errors.Join(os.MkdirAll(layout.StatePath(log, layout.BufferDir), 0o700), os.Mkdir(own, 0o700), os.Mkdir(own+"2", 0o700))
	testutil.Must(t, errors.Join(err, os.WriteFile(layout.StatePath(log, layout.BufferDirsFile), []byte(own+"\n"), 0o600)))
	from := settings.Source{Environ: []string{}}
	leave(own)
	for _, dir := range []string{log, shared} {
		if cfg, err := loadDrainConfig(from, dir); err != nil || !slices.Contains(cfg.ExtraDirs, own) {
			t.Errorf("%s: %s and %v, %v", dir, cfg.Dir, cfg.ExtraDirs, err)
		}
	}
	leave(own + "2") // of another log
	if _, err := loadDrainConfig(from, shared); err == nil || !strings.Contains(err.Error(), "name the log directory") {
		t.Errorf("buffers of two logs: %v", err)
	}
}

func TestDrainKeepsUnidentifiedBuffersBelowDir(t *testing.T) {
	_, server, _ := startCollector(t, nil)
	parent := t.TempDir()
	below := filepath.Join(parent, "other server")
	testutil.Must(t, os.Mkdir(below, 0o700))
	testutil.Must(t, os.Mkdir(filepath.Join(parent, "join-unreadable"), 0))
	owner := ring.Owner{Identity: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}}
	r, err := ring.Create(filepath.Join(below, "w1.ring"), 64<<10, owner)
	testutil.Must(t, err)
	testutil.Must(t, r.Close())
	unrelated := testutil.WriteFile(t, filepath.Join(below, "keys.ring"), "another program's")

	code, _, stderr := runProgram(t, parent, nil, "drain", "--nats-url", server.URL, parent)
	if left := bufferFiles(t, below); code != 0 || len(left) != 2 || !strings.Contains(stderr, "drain '"+below+"'") {
		t.Fatalf("got exit code %d and the files %v, want 0, both files and a command in:\n%s", code, left, stderr)
	}

	testutil.Must(t, os.Remove(unrelated))
	code, _, stderr = runProgram(t, parent, nil, "drain", "--nats-url", server.URL, below)
	if left := bufferFiles(t, below); code != 0 || len(left) != 0 {
		t.Errorf("the advised command: got exit code %d and the files %v, want 0 and none:\n%s", code, left, stderr)
	}
}

func TestDrainNoSearchIgnoresBuffersBelowDir(t *testing.T) {
	_, server, _ := startCollector(t, nil)
	parent := t.TempDir()
	ofMaster := filepath.Join(parent, join.BufferDirPrefix+"1")
	below := filepath.Join(parent, join.DirName(wire.DefaultPrefix+"-"+server.URL))
	for _, dir := range []string{parent, ofMaster, below} {
		testutil.Must(t, os.MkdirAll(dir, 0o700))
		owner := ring.Owner{Identity: record.Identity{App: "etl", Worker: "w1", Run: wire.NewRunID()}}
		r, err := ring.Create(filepath.Join(dir, "w1.ring"), 64<<10, owner)
		testutil.Must(t, err)
		testutil.Must(t, r.Close())
	}
	testutil.WriteFile(t, filepath.Join(below, "w2.ring"), "this is no buffer")

	code, _, stderr := runProgram(t, parent, nil, "drain", "--nats-url", server.URL, "--no-search", parent)
	if left := bufferFiles(t, below); code != 0 || len(left) != 2 {
		t.Fatalf("got exit code %d and the files %v below DIR, want 0 and both files:\n%s", code, left, stderr)
	}
	if left := append(bufferFiles(t, parent), bufferFiles(t, ofMaster)...); len(left) != 0 {
		t.Errorf("got the files %v in DIR and the master's directory, want none", left)
	}

	code, _, stderr = runProgram(t, parent, nil, "drain", "--nats-url", server.URL, parent)
	if left := bufferFiles(t, below); code != 3 || len(left) != 0 {
		t.Errorf("without --no-search: got exit code %d and the files %v, want 3 and none:\n%s", code, left, stderr)
	}
}

// An unreadable buffer file is set aside, and the exit code reports that records may be missing.
func TestDrainQuarantinesDamagedBuffer(t *testing.T) {
	_, server, _ := startCollector(t, nil)
	buffers := t.TempDir()
	testutil.WriteFile(t, filepath.Join(buffers, "w1.ring"), "this is no buffer")
	code, stdout, stderr := runProgram(t, t.TempDir(), nil, "drain", "--nats-url", server.URL, buffers)
	if code != 3 || !strings.Contains(stdout, "set aside") || !strings.Contains(stderr, "records may be missing") {
		t.Errorf("exit code %d:\n%s\n%s", code, stdout, stderr)
	}
}

func TestDrainUsageErrors(t *testing.T) {
	for _, args := range [][]string{{"drain"}, {"drain", "a", "b"}, {"drain", "no-such-directory"}, {"drain", "--nats-url", "x://", "."}} {
		if code, _, stderr := runProgram(t, t.TempDir(), nil, args...); code != 2 {
			t.Errorf("%q: exit code %d\n%s", args, code, stderr)
		}
	}
}

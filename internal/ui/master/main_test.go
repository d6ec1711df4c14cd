//go:build unix

package master

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The demo's summary agrees with the log files, which include the records of the killed worker.
func TestDemoSummaryMatchesLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	code, stdout, stderr := run(t, dir, "--trials", "10", "--json")
	if code != 0 {
		t.Fatalf("exit code %d\n%s\n%s", code, stdout, stderr)
	}
	var s demoReport
	if err := json.Unmarshal([]byte(stdout), &s); err != nil {
		t.Fatalf("%v:\n%s", err, stdout)
	}
	if s.Trials != 10 || s.Best == nil || s.Killed == 0 || s.Accepted == 0 || s.Written != s.Accepted {
		t.Errorf("summary: %s", stdout)
	}
	if !slices.ContainsFunc(s.ErrorGroups, func(g groups.Group) bool { return g.Text == "worker killed" }) {
		t.Errorf("the death is not among what went wrong: %s", stdout)
	}
	if !strings.Contains(stderr, "http://127.0.0.1:") || strings.Contains(stderr, "\x1b") || strings.Contains(stderr, "so far") {
		t.Errorf("a pipe is to get the address of the page, and no progress: %q", stderr)
	}
	all := readLog(t, dir) // fails if a record is missing, duplicated or out of order
	_, logs := harness.Logs(filepath.Join(dir, "logs"))
	harness.Check(t, t.TempDir(), logs...) // and so does the independent checker
	deaths, death := countMatches(all, func(e entry) bool { return e["msg"] == "worker killed" })
	if deaths != 1 || death["pid"] != float64(s.Killed) {
		t.Fatalf("%d records of the death of process %d: %v", deaths, s.Killed, death)
	}
	ofDead, _ := countMatches(all, func(e entry) bool { return e["run"] == death["dead_run"] })
	if float64(ofDead) != death["last_seq"] {
		t.Errorf("%d records of the killed worker, its last seq was %v", ofDead, death["last_seq"])
	}
	ends, _ := countMatches(all, func(e entry) bool { return e["msg"] == "trial ends" || e["msg"] == "trial failed" })
	if ends != 10 {
		t.Errorf("%d trials have ended, want 10", ends)
	}
	orders, err := os.ReadFile(filepath.Join(dir, "logs", "orders.jsonl"))
	testutil.Must(t, err)
	want, _ := countMatches(all, func(e entry) bool { return e["logger"] == "orders" })
	if n := bytes.Count(orders, []byte("\n")); n != want || bytes.Count(orders, []byte(`"logger":"orders"`)) != n {
		t.Errorf("orders.jsonl has %d lines, the log %d orders", n, want)
	}

	// A second run appends to the same files.
	if code, stdout, stderr = run(t, dir, "--trials", "8"); code != 0 || !strings.Contains(stdout, "each once and in order") {
		t.Errorf("second run: exit code %d\n%s%s", code, stdout, stderr)
	}
	checkBestTrials(t, dir, stdout)
	if again := readLog(t, dir); len(again) <= len(all) {
		t.Errorf("%d lines after the second run, %d after the first", len(again), len(all))
	}
	if err := leftovers(dir); err != nil {
		t.Error(err)
	}
}

// checkBestTrials checks that a demo's output ends with a command, and with the five rows that this command prints.
func checkBestTrials(t *testing.T, dir, stdout string) {
	t.Helper()
	_, listing, _ := strings.Cut(stdout, " table trial ")
	flags, rows, _ := strings.Cut(listing, "\n")
	table := exec.Command(harness.Program(t, "logbraid"), append([]string{"table", "trial"}, strings.Fields(flags)...)...)
	table.Dir = dir
	want, err := table.CombinedOutput()
	got := strings.Fields(rows)
	if err != nil || len(got) != (1+5)*5 || !slices.Equal(got, strings.Fields(string(want))) { // headings and five rows, of five columns
		t.Errorf("the demo ends with\n%s\nand its command prints (error %v)\n%s", stdout, err, want)
	}
}

// The summary does not depend on where the handlers put the records.
func TestDemoSummaryIsIndependentOfHandlers(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for handler, want := range map[string]string{
		"json://logs/all.jsonl?rotate=100KiB&compress=zstd": "in logs/all.jsonl, each once and in order",
		"json://logs/app.jsonl?rotate=100KiB&keep=1":        "retention",
		"file://logs/app.log":                               "not read back",
	} {
		code, stdout, stderr := run(t, t.TempDir(), "--trials", "3", "--handler", handler)
		if code != 0 || !strings.Contains(stdout, want) || !strings.Contains(stdout, " complete") {
			t.Errorf("%s: exit code %d, want 0 and %q\n%s%s", handler, code, want, stdout, stderr)
		}
	}
}

func TestDemoUsesOnlyThePublicAPI(t *testing.T) {
	p, err := build.ImportDir("../demo", 0)
	if err != nil || len(p.Imports) == 0 {
		t.Fatal(err)
	}
	for _, path := range p.Imports {
		if strings.Contains(path, "/internal/") {
			t.Errorf("the demo imports %s, so nobody can copy it", path)
		}
	}
}

// leftovers returns an error if a session left buffer files behind.
func leftovers(dir string) error {
	left, err := os.ReadDir(filepath.Join(dir, "logs", ".logbraid", "buffer"))
	if err != nil {
		return err
	}
	if len(left) > 0 {
		return fmt.Errorf("buffers left behind: %v", left)
	}
	return nil
}

func TestSecondMasterIsRefused(t *testing.T) {
	dir := t.TempDir()
	first := startCommand(t, dir, "sh", "-c", "echo up; exec sleep 600")
	untilStderr(t, first, "stdout[w1] up")
	pid := strconv.Itoa(first.Pid())
	code, stdout, stderr := run(t, dir)
	if code != cli.ExitFailure || stdout != "" || !strings.Contains(stderr, "process "+pid) || !strings.Contains(stderr, "is locked") {
		t.Errorf("exit code %d, does not name process %s:\n%s%s", code, pid, stdout, stderr)
	}
	if !strings.Contains(stderr, "name another directory (--dir") {
		t.Errorf("no remedy:\n%s", stderr)
	}
	first.Signal(syscall.SIGTERM)
	if code := first.Wait(); code != 128+15 {
		t.Errorf("the first ended with %d", code)
	}
	// The directory is free again.
	if code, _, stderr := run(t, dir, "--", "true"); code != 0 {
		t.Errorf("exit code %d:\n%s", code, stderr)
	}
}

func TestInterruptedDemoPrintsSummary(t *testing.T) {
	long.Costly(t)
	dir := t.TempDir()
	p := startProgram(t, dir, "--trials", "1000000", "--handler", "json://logs/app.jsonl", "--handler", "console://stderr")
	untilStderr(t, p, "trial ends")
	p.Signal(syscall.SIGINT)
	if code := p.Wait(); code != 130 {
		t.Errorf("exit code %d, want 130\n%s\n%s", code, p.Stdout(), p.Stderr())
	}
	if !strings.Contains(p.Stdout(), "each once and in order") {
		t.Errorf("no summary:\n%s", p.Stdout())
	}
	readLog(t, dir)
}

func TestAllInvalidSettingsAreReported(t *testing.T) {
	dir := t.TempDir()
	p := harness.Start(t, harness.Command{
		Name: "embedded", Dir: dir,
		Args: []string{self(t), "-n", "0", "--listen", "0.0.0.0:99999", "--handler", "nosuch://x", "--trials", "0", "--level", "loud", "--buffer", "1"},
		Env:  append(asProgram, "LOGBRAID_FSYNC=sometimes", "LOGBRAID_LEVELLS=debug", "LOGBRAID_OVERFLOW=burst"), // the last is a worker setting
	})
	code, stdout, stderr := p.Wait(), p.Stdout(), p.Stderr()
	if code != cli.ExitUsage || stdout != "" {
		t.Errorf("exit code %d, want %d\n%s", code, cli.ExitUsage, stdout)
	}
	for _, want := range []string{
		`--workers="0"`, `--listen="0.0.0.0:99999"`, `--handler="nosuch://x"`, `--trials="0"`, `--level="loud"`, "--buffer=",
		`LOGBRAID_FSYNC="sometimes"`, "LOGBRAID_LEVELLS", "LOGBRAID_LEVELS?", `LOGBRAID_OVERFLOW="burst"`, "Nothing was started",
	} {
		if !strings.Contains(stderr, want) {
			t.Errorf("stderr lacks %s:\n%s", want, stderr)
		}
	}
	if n := strings.Count(stderr, "\n  - "); n != 9 {
		t.Errorf("%d problems, want 9:\n%s", n, stderr)
	}
	if _, err := os.Stat(filepath.Join(dir, "logs")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("something was made: %v", err)
	}
}

// A reader that closes the report's pipe early does not affect the log.
func TestClosedReportPipeDoesNotAffectLog(t *testing.T) {
	dir := t.TempDir()
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	_ = r.Close()
	cmd := exec.Command(self(t), "--", "echo", "hello")
	cmd.Dir, cmd.Env, cmd.Stdout = dir, append(os.Environ(), asProgram...), w
	err = cmd.Run()
	_ = w.Close()
	if cmd.ProcessState.ExitCode() != cli.ExitFailure {
		t.Errorf("got %v, want exit code %d", err, cli.ExitFailure)
	}
	if n, _ := countMatches(readLog(t, dir), func(e entry) bool { return e["msg"] == "hello" }); n != 1 {
		t.Errorf("the line is in the log %d times", n)
	}
	if err := leftovers(dir); err != nil {
		t.Error(err)
	}
}

//go:build unix

package master

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/wrap/process"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// onConsole also prints every record on the console, so that tests can wait for it.
var onConsole = []string{"--handler", "json://logs/app.jsonl", "--handler", "console://stderr"}

func startCommand(t *testing.T, dir string, command ...string) *harness.Process {
	return startProgram(t, dir, append(append(onConsole[:len(onConsole):len(onConsole)], "--"), command...)...)
}

func TestFirstInterruptDrainsAndSecondQuits(t *testing.T) {
	t.Run("once: drains", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		p := startCommand(t, dir, "sh", "-c", `trap 'echo cleaning up; exit 0' INT; echo up; while :; do sleep 0.05; done`)
		untilStderr(t, p, "stdout[w1] up")
		p.Signal(syscall.SIGINT)
		if code := p.Wait(); code != 0 {
			t.Errorf("exit code %d, want the command's own\n%s", code, p.Stderr())
		}
		if n, _ := countMatches(readLog(t, dir), func(e entry) bool { return e["msg"] == "cleaning up" }); n != 1 {
			t.Errorf("the command's last words are in the log %d times", n)
		}
	})
	t.Run("twice: quits", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		p := startCommand(t, dir, "sh", "-c", `trap '' INT TERM; echo $$; while :; do sleep 0.05; done`)
		untilStderr(t, p, "stdout[w1] ")
		pid, err := strconv.Atoi(regexp.MustCompile(`stdout\[w1\] (\d+)`).FindStringSubmatch(p.Stderr())[1])
		testutil.Must(t, err)
		p.Signal(syscall.SIGINT)
		untilStderr(t, p, "waiting for the workers")
		second := time.NewTimer(process.SignalDebounce + 50*time.Millisecond) // an earlier signal would count as the same press
		<-second.C
		select {
		case <-p.Done():
			t.Fatal("ended at the first, with a command that ignores it")
		default:
		}
		p.Signal(syscall.SIGINT)
		if code := p.Wait(); code != 130 {
			t.Errorf("exit code %d, want 130", code)
		}
		if !strings.Contains(p.Stderr(), "quitting at once") {
			t.Errorf("does not say so:\n%s", p.Stderr())
		}
		if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
			t.Errorf("the command lives on: %v", err)
		}
	})
	t.Run("SIGTERM", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		p := startCommand(t, dir, "sh", "-c", `echo up; exec sleep 600`)
		untilStderr(t, p, "stdout[w1] up")
		p.Signal(syscall.SIGTERM)
		if code := p.Wait(); code != 143 {
			t.Errorf("exit code %d, want 143", code)
		}
		n, e := countMatches(readLog(t, dir), func(e entry) bool { return e["logger"] == "logbraid" && e["worker"] == "w1" })
		if n != 1 || e["signal"] != "SIGTERM" || e["level"] != "warn" {
			t.Errorf("%d records of the end: %v", n, e)
		}
	})
}

func TestWrappedCommandExitCodes(t *testing.T) {
	dir := t.TempDir()
	script := filepath.Join(dir, "not-executable")
	testutil.Must(t, os.WriteFile(script, []byte("#!/bin/sh\n"), 0o644))
	for name, c := range map[string]struct {
		args []string
		want int
	}{
		"well":    {[]string{"--", "true"}, 0},
		"its own": {[]string{"--", "sh", "-c", "exit 7"}, 7},
		// w2 exits only after the log shows that w3 has exited.
		"the first": {[]string{"-n", "3", "--", "sh", "-c", `case $LOGBRAID_WORKER in w1) exit 0;;
			w2) until grep -qs '"exit_status":9' logs/app.jsonl; do sleep 0.05; done; exit 8;;
			w3) exit 9;; esac`}, 9},
		"not found":       {[]string{"--", "no-such-command"}, 127},
		"not executable":  {[]string{"--", script}, 126},
		"nothing":         {[]string{"--"}, cli.ExitUsage},
		"without --":      {[]string{"true"}, cli.ExitUsage},
		"unknown flag":    {[]string{"--worker", "3"}, cli.ExitUsage},
		"before the dash": {[]string{"x", "--", "true"}, cli.ExitUsage},
	} {
		t.Run(name, func(t *testing.T) {
			if code, _, stderr := run(t, t.TempDir(), c.args...); code != c.want {
				t.Errorf("exit code %d, want %d\n%s", code, c.want, stderr)
			}
		})
	}
}

func TestKilledCommandIsLoggedAndExits137(t *testing.T) {
	dir := t.TempDir()
	code, stdout, _ := run(t, dir, "--", "sh", "-c", "echo alive; kill -9 $$")
	if code != 137 {
		t.Errorf("exit code %d, want 137", code)
	}
	if !strings.Contains(stdout, "signal: killed") {
		t.Errorf("the table does not say so:\n%s", stdout)
	}
	all := readLog(t, dir)
	n, e := countMatches(all, func(e entry) bool { return e["msg"] == "worker killed" })
	if n != 1 || e["level"] != "fatal" || e["signal"] != "SIGKILL" || e["worker"] != "w1" {
		t.Errorf("%d records of its death: %v", n, e)
	}
	if end := all[len(all)-1]; e["msg"] != all[len(all)-2]["msg"] || end["msg"] != "logbraid job ended" || end["signal"] != "SIGKILL" {
		t.Errorf("its death is not the last that is heard of it: %v", all)
	}
}

func TestWrappedCommandOutputIsLogged(t *testing.T) {
	t.Parallel()
	python := needs.Program(t, "python3")
	dir := t.TempDir()
	script := filepath.Join(dir, "worker.py")
	if err := os.WriteFile(script, []byte(`
import json, os, sys, traceback
print("plain", os.environ["LOGBRAID_WORKER"], sys.argv[1])
print(json.dumps({"level": "WARNING", "logger": "etl.load", "message": "with fields", "rows": 12, "deep": {"a": [1, 2]}}))
sys.stderr.write("a complaint\n")
try:
    {}["missing"]
except KeyError:
    sys.stderr.write(traceback.format_exc())  # at once: a pause in between may end it
sys.stdout.write("no newline")
`), 0o644); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := run(t, dir, "-n", "3", "--", python, script, "an argument")
	if code != 0 {
		t.Fatalf("exit code %d\n%s%s", code, stdout, stderr)
	}
	all := readLog(t, dir)
	for i := range 3 {
		name := fmt.Sprintf("w%d", i+1)
		one := func(what string, match func(entry) bool) entry {
			t.Helper()
			n, e := countMatches(all, func(e entry) bool { return e["worker"] == name && match(e) })
			if n != 1 {
				t.Errorf("%s: %s is in the log %d times", name, what, n)
			}
			return e
		}
		e := one("the line", func(e entry) bool { return e["msg"] == "plain "+name+" an argument" })
		if e["level"] != "info" || e["logger"] != "stdout" || e["app"] != strings.TrimSuffix(filepath.Base(python), ".exe") {
			t.Errorf("%v", e)
		}
		e = one("JSON", func(e entry) bool { return e["msg"] == "with fields" })
		if e["level"] != "warn" || e["logger"] != "etl.load" || e["rows"] != 12.0 || fmt.Sprint(e["deep"]) != "map[a:[1 2]]" {
			t.Errorf("%v", e)
		}
		if e = one("stderr", func(e entry) bool { return e["msg"] == "a complaint" }); e["level"] != "warn" || e["logger"] != "stderr" {
			t.Errorf("%v", e)
		}
		e = one("the traceback", func(e entry) bool { return strings.Contains(e.text("stack"), "Traceback") })
		if !strings.Contains(e.text("stack"), "KeyError: 'missing'") || e["level"] != "error" {
			t.Errorf("%v", e)
		}
		one("the last line", func(e entry) bool { return e["msg"] == "no newline" })
		if r := parseReport(t, stdout)[name]; r != [4]int{5, 5, 0, 0} {
			t.Errorf("the table says %v of %s", r, name)
		}
	}
	if len(all) != 17 { // with the job's start and end
		t.Errorf("%d lines in the log, want 17", len(all))
	}
}

// If the command is itself a logbraid worker, what it publishes and what it prints are logged under one worker name, as two
// runs.
func TestPublishedRecordsAndStdoutShareWorkerName(t *testing.T) {
	dir := t.TempDir()
	code, stdout, stderr := run(t, dir, "-n", "2", "--", "sh", "-c", `echo printed; exec "$0" exec -- seq 1 100`, harness.Program(t, "collector"))
	if code != 0 {
		t.Fatalf("exit code %d\n%s%s", code, stdout, stderr)
	}
	all := readLog(t, dir)
	for _, name := range []string{"w1", "w2"} {
		published, p := countMatches(all, func(e entry) bool { return e["worker"] == name && e["msg"] != "printed" })
		printed, q := countMatches(all, func(e entry) bool { return e["worker"] == name && e["msg"] == "printed" })
		if published != 100 || printed != 1 || p["run"] == q["run"] || p["app"] != q["app"] {
			t.Errorf("%s: %d published, %d printed, runs %v and %v", name, published, printed, p["run"], q["run"])
		}
		if r := parseReport(t, stdout)[name]; r != [4]int{101, 101, 0, 0} {
			t.Errorf("the table says %v of %s", r, name)
		}
	}
}

func TestStdinReachesCommand(t *testing.T) {
	dir := t.TempDir()
	p := startProgram(t, dir, "--", "cat")
	p.Send("one")
	p.Send("two")
	p.CloseInput()
	p.WaitOK()
	if n, _ := countMatches(readLog(t, dir), func(e entry) bool { return e["logger"] == "stdout" }); n != 2 {
		t.Errorf("%d lines came through, want 2", n)
	}
}

func TestProgressOnTerminal(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), self(t), "-n", "2", "--http", "0", "--", "sh", "-c", "echo ERROR: disk full; exec sleep 600")
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), asProgram...)
	terminal := harness.OnTerminal(t, cmd)
	for _, text := range []string{"http://127.0.0.1:", "workers: 2   records/s: ", "errors so far: 2", "newest: ERROR stdout[w"} {
		terminal.WaitFor(text)
	}
	terminal.Press("\x03")
	terminal.WaitFor("every accepted record is in the log")
	_ = cmd.Wait() // with the code of the signal
}

func TestReportWarnsOfIncompleteErrorList(t *testing.T) {
	long.Costly(t)
	for handler, want := range map[string]string{
		"json://logs/app.jsonl":               "no route",
		"json://logs/app.jsonl?level=warn":    "no route",
		"json://logs/app.jsonl?level=fatal":   "may be incomplete",
		"json://logs/app.jsonl?logger=trades": "the list of errors may be incomplete: app.jsonl holds only the records that pass logger=trades",
		"file://logs/app.log":                 "errors are not listed",
	} {
		code, stdout, stderr := run(t, t.TempDir(), "--handler", handler, "--", "echo", "ERROR: no route")
		if report := stdout + stderr; code != 0 || !strings.Contains(report, want) || want == "no route" && strings.Contains(report, "list") {
			t.Errorf("%s: exit code %d, want 0 and %q\n%s", handler, code, want, report)
		}
	}
}

func TestReportExplainsAnEmptyLog(t *testing.T) {
	for script, want := range map[string]bool{"echo row >own.log": true, "echo row": false} {
		if _, stdout, _ := run(t, t.TempDir(), "--", "sh", "-c", script); strings.Contains(stdout, "printed nothing") != want {
			t.Errorf("%s:\n%s", script, stdout)
		}
	}
}

func TestWorkerOfAKilledMasterDoesNotFailTheNextJob(t *testing.T) {
	dir := t.TempDir()
	first := startCommand(t, dir, "sh", "-c", `echo up; until [ -e go ]; do sleep 0.02; done; echo still here; while [ -e go ]; do sleep 0.02; done`)
	untilStderr(t, first, "stdout[w1] up")
	first.Signal(syscall.SIGKILL)
	first.Wait()
	if code, stdout, stderr := run(t, dir, "--", "sh", "-c", `: >go; until grep -q 'still here' logs/app.jsonl; do sleep 0.02; done`); code != 0 {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
	// The last master sees the worker end, so that nothing writes into the directory afterwards.
	run(t, dir, "--", "sh", "-c", `rm go; until [ $(ls logs/.logbraid/buffer/*.ring | wc -l) -eq 1 ]; do sleep 0.02; done`)
}

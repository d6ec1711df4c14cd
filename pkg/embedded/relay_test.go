//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// needsRelay skips a test of what only a relay process provides.
func needsRelay(t *testing.T) {
	t.Helper()
	if !builtWithRelay {
		t.Skip("built with logbraid_norelay")
	}
}

func init() { otherRoles["hello"] = func() { fmt.Println("hello") } }

// A program that inherits a relay's variables is initialized and runs main, even with a pipe where a relay has its own.
func TestRelayVariablesAloneDoNothing(t *testing.T) {
	t.Parallel()
	for _, variable := range []string{"_LOGBRAID_SKIP_INIT=1", "_LOGBRAID_RELAY_PIPE=", "_LOGBRAID_RELAY_PIPE=" + strings.Repeat("0", 32)} {
		runs := filepath.Join(t.TempDir(), "runs")
		testutil.Must(t, os.WriteFile(runs, nil, 0o600))
		r, w, err := os.Pipe()
		testutil.Must(t, err)
		filesystem.CloseAll(w)
		defer filesystem.CloseAll(r)
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), variable, "EMBEDDED_TEST_ROLE=hello", "INIT_COUNT="+runs)
		if !strings.HasSuffix(variable, "=") {
			cmd.ExtraFiles = []*os.File{r}
		}
		out, err := cmd.CombinedOutput()
		if err != nil || !strings.HasPrefix(string(out), "hello\n") || len(readFile(t, runs)) == 0 {
			t.Errorf("%s: got %v, initializer ran in %q, output %q; want no error, "+
				`a run of the initializer and the first line "hello"`,
				variable, err, readFile(t, runs), out)
		}
	}
}

// The buffer file names the process that reads the output. The records are the same either way.
func TestNoRelay(t *testing.T) {
	t.Parallel()
	for _, noRelay := range []bool{false, true} {
		cfg := testConfig(t.TempDir())
		cfg.NoRelay = noRelay
		m := start(t, cfg)
		m.linger = testutil.Timeout // on a busy machine, reading the output may outlast the default
		cmd := m.Command(t.Context(), "w1", "sh", "-c", "cat; seq 5000; exit 7")
		cmd.Env = append(cmd.Env, "LOGBRAID_FIELDS=trial=17")
		input, err := cmd.StdinPipe()
		testutil.Must(t, errors.Join(err, cmd.Start()))
		if inMaster := m.listBuffers("w1")[0].Info.PID == os.Getpid(); inMaster != (noRelay || !builtWithRelay) {
			t.Errorf("NoRelay %v: the master reads the output: %v, want %v",
				noRelay, inMaster, noRelay || !builtWithRelay)
		}
		testutil.Must(t, input.Close())
		_ = cmd.Wait()
		testutil.Must(t, m.Close(testutil.Context(t)))
		all := readLog(t, cfg.Dir)
		n := count(all, func(e entry) bool { return e.Worker == "w1" && e.Trial == 17 })
		failed := count(all, func(e entry) bool { return e.Msg == "worker failed" })
		if v := m.Stats().Collector.Verdict; n != 5001 || failed != 1 || !v.Complete() {
			t.Errorf("NoRelay %v: %d records, %d failures, %v; want 5001 records, 1 failure and a complete verdict",
				noRelay, n, failed, v)
		}
	}
}

func TestBuildTagLeavesOutSkipinit(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	needs.Program(t, "go")
	for tags, want := range map[string]bool{"": true, "logbraid_norelay": false} {
		out, err := exec.Command("go", "list", "-deps", "-tags="+tags, ".").Output()
		testutil.Must(t, err)
		if linked := strings.Contains(string(out), "/skipinit\n"); linked != want {
			t.Errorf("tags %q: skipinit is linked: %v, want %v", tags, linked, want)
		}
	}
}

func TestOutputLeavesExitErrorStderrEmpty(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	_, err := m.Command(t.Context(), "w1", "sh", "-c", "echo reason >&2; exit 1").Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || len(exit.Stderr) > 0 {
		t.Errorf("Output: got %#v, want an ExitError with an empty Stderr", err)
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	if all := readLog(t, dir); count(all, func(e entry) bool { return e.Msg == "reason" }) != 1 {
		t.Errorf(`want 1 record "reason", got %+v`, all)
	}
}

// Without a relay process the output ends with the master, and the next master reports that.
func TestOutputLossIsReportedAfterKillWithoutRelay(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	master := startRole(t, "norelay", "LOGBRAID_DIR="+dir)
	master.Line()
	eventually(t, dir, func(all []entry) bool { return count(all, func(e entry) bool { return e.Msg == "one" }) == 1 })
	master.Kill()
	master.Wait()
	m := start(t, testConfig(dir))
	eventually(t, dir, func(all []entry) bool {
		return count(all, func(e entry) bool { return e.Msg == wire.MsgOutputMissing }) == 1
	})
	testutil.Must(t, m.Close(testutil.Context(t)))
	if v := m.Stats().Collector.Verdict; v.Complete() {
		t.Errorf("got %v, want an incomplete verdict", v)
	}
}

func init() { otherRoles["norelay"] = roleNoRelay }

// roleNoRelay is a master whose worker prints one line and waits for the end of standard input.
func roleNoRelay() {
	cfg := testConfig(os.Getenv("LOGBRAID_DIR"))
	cfg.NoRelay = true
	m, err := Start(context.Background(), cfg)
	if err != nil {
		panic(err)
	}
	cmd := m.Command(context.Background(), "w1", "sh", "-c", "echo one; exec cat")
	cmd.Stdin = os.Stdin
	fmt.Println("started")
	panic(cmd.Run())
}

package examples

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A programEnding is a way in which a program ends; see testdata/endings.go.
type programEnding struct {
	name   string
	code   int    // -1: a signal
	text   string // names the cause; "": the last reason
	stderr bool   // it comes before the log is open or after it is closed
	twice  bool   // the program logs it and then panics with it
}

var endings = []programEnding{
	{name: "return"},
	{name: "returned error", code: 1, stderr: true},
	{name: "log.Fatal", code: 1},
	{name: "log.Panic", code: 2, twice: true},
	{name: "panic", code: 2},
	{name: "early panic", code: 2, stderr: true},
	{name: "panic in a goroutine", code: 2},
	{name: "segfault", code: 2, text: "nil pointer dereference"},
	{name: "out of memory", code: 2, text: "out of memory"},
	{name: "os.Exit(7)", code: 7},
	{name: "os.Exit(0)"},
	{name: "SIGKILL", code: -1},
	{name: "Ctrl-C"},
}

func (e programEnding) cause() string { return cmp.Or(e.text, "the last reason") }

func (e programEnding) records() int {
	if e.twice {
		return 2
	}
	return 1
}

// However the README's master or a worker with slog ends, the reason is kept.
func TestEveryExitReasonIsLogged(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	master, worker := buildWithEndings(t, "master"), buildWithEndings(t, "testdata/slogworker")
	fromEnv := buildWithEndings(t, "testdata/fromenv")
	for _, e := range endings {
		for _, buffered := range []bool{true, false} {
			run := func(who string, test func(*testing.T, string, programEnding, bool), program string) {
				t.Run(fmt.Sprintf("%s/%s/buffer dir %v", who, e.name, buffered), func(t *testing.T) {
					t.Parallel()
					test(t, program, e, buffered)
				})
			}
			run("master", checkMasterEnding, master)
			run("FromEnv", checkMasterEnding, fromEnv)
			run("command", checkCommandEnding, worker)
			run("worker", checkWorkerEnding, worker)
		}
	}
}

// A master's reason is on the terminal at once, and in the log after the next start.
func checkMasterEnding(t *testing.T, program string, e programEnding, bufferDir bool) {
	dir := t.TempDir()
	cmd := exec.Command(program)
	cmd.Env = []string{hermetic.Env(t), "ENDING=" + e.name, "LOGBRAID_DIR=" + dir}
	if bufferDir {
		cmd.Env = append(cmd.Env, "LOGBRAID_BUFFER_DIR="+t.TempDir())
	}
	began := time.Now()
	out, _ := cmd.CombinedOutput()
	gaveUp := time.Since(began) >= time.Second // on a busy machine: a log call waits no longer for the console
	if code := cmd.ProcessState.ExitCode(); code != e.code || !strings.Contains(string(out), e.cause()) && !gaveUp {
		t.Errorf("exit code %d, want %d and the cause on the terminal:\n%s", code, e.code, out)
	}
	log := closeAndRead(t, startMaster(t, dir), dir)
	if n := countContaining(log, e.cause()); n != e.records() && !e.stderr {
		t.Errorf("%d records name the cause:\n%s", n, log)
	}
}

// Under Command the log has the reason once, and one record of a death unless the exit status is 0.
func checkCommandEnding(t *testing.T, program string, e programEnding, bufferDir bool) {
	dir := t.TempDir()
	m := startMaster(t, dir)
	cmd := m.Command(t.Context(), "w1", program)
	cmd.Env = append(cmd.Env, workerEnv(e, bufferDir)...)
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != e.code || (err == nil) != (e.code == 0) {
		t.Errorf("%v, want exit code %d", err, e.code)
	}
	log := closeAndRead(t, m, dir)
	// Without a buffer file, an error whose acknowledgement is late is also copied to standard error.
	copied := !bufferDir && slices.ContainsFunc(log, func(r record.Record) bool {
		return r.Logger == "stderr" && strings.HasSuffix(r.Msg, " [w1] "+e.cause()) // behind its time and level
	})
	if n := countContaining(log, e.cause()); n != e.records() && !(copied && n == e.records()+1) {
		t.Errorf("%d records name the cause:\n%s", n, log)
	}
	var deaths []record.Record
	for _, r := range log {
		if _, ok := r.Str("dead_run"); ok {
			deaths = append(deaths, r)
		}
	}
	switch {
	case e.code == 0 && len(deaths) == 0:
	case e.code > 0 && len(deaths) == 1 && deaths[0].Has("exit_status", fmt.Sprint(e.code)):
	case e.code < 0 && len(deaths) == 1 && deaths[0].Has("signal", "SIGKILL"):
	default:
		t.Errorf("exit code %d is logged as %s", e.code, deaths)
	}
}

// Where nobody reads a worker's output the reason is in the log, or else on its standard error.
func checkWorkerEnding(t *testing.T, program string, e programEnding, bufferDir bool) {
	dir := t.TempDir()
	m := startMaster(t, dir)
	cmd := exec.Command(program)
	cmd.Env = append(m.WorkerEnv("w1"), workerEnv(e, bufferDir)...)
	out, _ := cmd.CombinedOutput()
	log := closeAndRead(t, m, dir)
	printed := strings.Contains(string(out), e.cause()) && (e.stderr || !bufferDir)
	if code := cmd.ProcessState.ExitCode(); code != e.code || countContaining(log, e.cause()) != e.records() && !printed {
		t.Errorf("exit code %d, want %d and the cause; standard error:\n%s\nlog:\n%s", code, e.code, out, log)
	}
}

func workerEnv(e programEnding, bufferDir bool) []string {
	if bufferDir {
		return []string{"ENDING=" + e.name}
	}
	return []string{"ENDING=" + e.name, "LOGBRAID_BUFFER_DIR=none"}
}

// buildWithEndings builds an example in which only the context and the last statement are replaced.
func buildWithEndings(t *testing.T, name string) string {
	t.Helper()
	text := strings.NewReplacer("context.Background()", "begin()", "embedded.Main(", "begin(); embedded.Main(").Replace(source(t, name))
	text = text[:strings.LastIndex(text, "\treturn ")] + "\treturn end(ctx)\n}\n"
	dir := t.TempDir()
	changed, overlay, program := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, filepath.Base(name))
	files, _ := json.Marshal(map[string]map[string]string{"Replace": {name + "/main.go": changed, name + "/endings.go": "testdata/endings.go"}})
	testutil.Must(t, cmp.Or(os.WriteFile(changed, []byte(text), 0o600), os.WriteFile(overlay, files, 0o600)))
	return testutil.Build(t, program, "-overlay", overlay, "./"+name)
}

func startMaster(t *testing.T, dir string) *embedded.Master {
	t.Helper()
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, ConsoleErr: io.Discard, FSync: "never"})
	testutil.Must(t, err)
	return m
}

func closeAndRead(t *testing.T, m *embedded.Master, dir string) (log []record.Record) {
	t.Helper()
	closed := m.Close(t.Context())
	text, err := os.ReadFile(filepath.Join(dir, "app.jsonl"))
	testutil.Must(t, cmp.Or(closed, err))
	for line := range strings.Lines(string(text)) {
		r, err := record.Parse([]byte(line))
		testutil.Must(t, err)
		if r.Level >= record.Warn {
			log = append(log, r)
		}
	}
	return log
}

// countContaining counts the records whose message has the text.
func countContaining(log []record.Record, text string) (n int) {
	for _, r := range log {
		if strings.Contains(r.Msg, text) {
			n++
		}
	}
	return n
}

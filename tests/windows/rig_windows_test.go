package windows

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/logbraid"
	embeddedProgram "github.com/logbraid/logbraid/internal/ui/master"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestMain makes the test binary every program that the tests start: one of roles, embedded, or else logbraid.
func TestMain(m *testing.M) {
	if len(os.Args) < 2 || strings.HasPrefix(os.Args[1], "-test.") {
		hermetic.Run(m.Run)
	}
	if role := roles[os.Args[1]]; role != nil {
		role(os.Args[2:])
		return
	}
	if os.Args[1] == "embedded" {
		os.Exit(cli.Run(context.Background(), embeddedProgram.NewEmbeddedRoot(), os.Args[2:]))
	}
	os.Exit(cli.Run(context.Background(), logbraid.NewRoot(), os.Args[1:]))
}

var self, _ = os.Executable()

// workDir is t.TempDir for a directory that a relay may still be in at the test's end: Windows removes none that is in use.
func workDir(t *testing.T) string {
	dir := t.TempDir()
	t.Cleanup(func() {
		testutil.Until(t, "the last process to leave "+dir, func() bool { return os.RemoveAll(dir) == nil })
	})
	return dir
}

// A process is the test binary in another role.
type process struct {
	*exec.Cmd
	t              *testing.T
	stdout, stderr testutil.Buffer
}

// prepare returns a process that works in dir, with the log in dir/logs.
func prepare(t *testing.T, dir string, args ...string) *process {
	ctx, cancel := context.WithTimeout(context.Background(), 10*testutil.Timeout)
	p := &process{Cmd: exec.CommandContext(ctx, self, args...), t: t}
	p.Dir, p.Env, p.WaitDelay = dir, append(os.Environ(), "LOGBRAID_CLOSE_TIMEOUT="+testutil.Timeout.String()), time.Second
	p.Stdout, p.Stderr = &p.stdout, &p.stderr
	t.Cleanup(func() { cancel(); p.wait() })
	return p
}

func (p *process) start() *process {
	p.t.Helper()
	testutil.Must(p.t, p.Start())
	return p
}

// wait returns the exit code.
func (p *process) wait() int {
	_ = p.Wait()
	return p.ProcessState.ExitCode()
}

// kill is TerminateProcess: nothing more runs in the process.
func (p *process) kill() {
	_ = p.Process.Kill()
	p.wait()
}

// expectExit waits for the process, which must end with this code, and returns its standard output.
func (p *process) expectExit(code int) string {
	p.t.Helper()
	if got := p.wait(); got != code {
		p.t.Fatalf("%q: exit code %d, want %d\n%s%s", p.Args[1:], got, code, &p.stdout, &p.stderr)
	}
	return p.stdout.String()
}

func run(t *testing.T, dir string, code int, args ...string) *process {
	t.Helper()
	p := prepare(t, dir, args...).start()
	p.expectExit(code)
	return p
}

// A master is a process in the role "master". Closing its input ends it in good order.
type master struct {
	*process
	input     io.Closer
	workerEnv []string
}

func startMaster(t *testing.T, dir string, env ...string) *master {
	t.Helper()
	m := &master{process: prepare(t, dir, "master")}
	m.Env = append(m.Env, env...)
	input, err := m.StdinPipe()
	testutil.Must(t, err)
	m.input = input
	m.start()
	testutil.Until(t, "the master's start", func() bool { return strings.HasSuffix(m.stdout.String(), "\n") })
	if json.Unmarshal([]byte(m.stdout.String()), &m.workerEnv) != nil {
		t.Fatalf("the master did not start: %s%s", &m.stdout, &m.stderr)
	}
	return m
}

func (m *master) close() {
	m.t.Helper()
	m.input.Close()
	m.expectExit(0)
}

type logRecord struct{ Level, Msg, Stack string }

// records reads the log's active file.
func records(dir string) (all []logRecord) {
	text, _ := filesystem.ReadFile(filepath.Join(dir, "logs", "app.jsonl"))
	for line := range bytes.Lines(text) {
		var r logRecord
		if json.Unmarshal(line, &r) == nil {
			all = append(all, r)
		}
	}
	return all
}

// count is how many records have this text in their message.
func count(dir, text string) int {
	return len(slices.DeleteFunc(records(dir), func(r logRecord) bool { return !strings.Contains(r.Msg, text) }))
}

// rotations is the number of the newest rotated file.
func rotations(dir string) uint64 {
	files, _ := layout.ListRotated(filepath.Join(dir, "logs", "app.jsonl"))
	if len(files) == 0 {
		return 0
	}
	return files[len(files)-1].Number
}

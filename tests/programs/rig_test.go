//go:build integration && unix

// Package programs wraps real programs in embedded and collector exec, and counts from the program's side.
package programs

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { harness.Main(m.Run, roles) }

// A job is a working directory with a log in it.
type job struct {
	*testing.T
	dir string
	env []string
}

func newJob(t *testing.T, env ...string) *job {
	t.Parallel()
	return &job{t, t.TempDir(), append([]string{"PYTHONPATH=", "LOGBRAID_CLOSE_TIMEOUT=2m", "LOGBRAID_FSYNC=never"}, env...)}
}

func (j *job) path(name string) string { return filepath.Join(j.dir, name) }

func (j *job) write(name, text string) {
	j.Helper()
	testutil.Must(j, os.MkdirAll(filepath.Dir(j.path(name)), 0o755))
	testutil.Must(j, os.WriteFile(j.path(name), []byte(text), 0o644))
}

// read returns "" for a file that is not there.
func (j *job) read(name string) string {
	text, _ := os.ReadFile(j.path(name))
	return string(text)
}

func (j *job) exists(name string) bool {
	_, err := os.Stat(j.path(name))
	return err == nil
}

// awaitBuffersReleased waits until no process holds a buffer file below dir. Only then can the next start deliver them.
func (j *job) awaitBuffersReleased(dir string) {
	harness.Until(j.T, "the buffers' owners to end", func() (released bool) {
		released = true
		_ = filepath.WalkDir(j.path(dir), func(path string, _ fs.DirEntry, _ error) error {
			buffers, _ := ring.List(path, "") // none, unless it is a directory
			released = released && !slices.ContainsFunc(buffers, ring.FileStatus.InUse)
			return nil
		})
		return released
	})
}

func (j *job) program(args ...string) *harness.Process {
	return harness.Start(j.T, harness.Command{Args: args, Env: j.env, Dir: j.dir})
}

func (j *job) embedded(args ...string) []string {
	return append([]string{harness.Program(j.T, "embedded"), "--handler", "json://logs/app.jsonl"}, args...)
}

func (j *job) start(args ...string) *harness.Process { return j.program(j.embedded(args...)...) }

// run runs embedded, which must succeed, and returns the log.
func (j *job) run(args ...string) records {
	j.Helper()
	j.start(args...).WaitOK()
	return j.log()
}

// eachWrapper runs a test with the beginning of the command line of embedded, and of collector exec.
func eachWrapper(t *testing.T, test func(j *job, wrapper []string)) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		j := newJob(t)
		test(j, slices.Clip(j.embedded()))
	})
	t.Run("exec", func(t *testing.T) {
		j := newJob(t)
		j.startRemoteMaster()
		test(j, []string{harness.Program(t, "collector"), "exec"})
	})
}

// startRemoteMaster starts a master, to which the job's later wrappers send their records.
func (j *job) startRemoteMaster() *harness.Process {
	master := j.start("--", "sh", "-c", "env | grep ^LOGBRAID_ >env.new; mv env.new env; exec cat")
	harness.Until(j.T, "the master", func() bool { return j.read("env") != "" })
	j.env = append(j.env, strings.Split(strings.TrimSpace(j.read("env")), "\n")...)
	return master
}

// await waits until n messages contain a text.
func (j *job) await(n int, text string) records {
	j.Helper()
	harness.Until(j.T, strconv.Itoa(n)+" x "+text, func() bool { return len(j.log().with(text)) >= n })
	return j.log().with(text)
}

type record struct {
	Level, Logger, Msg, Error, Stack, Worker, App string
	PID, Count                                    int
	Unfinished                                    bool
	line                                          []byte
}

func (r record) String() string { return string(r.line[:min(len(r.line), 600)]) }

func (r record) has(text string) bool { return bytes.Contains(r.line, []byte(text)) }

type records []record

// log returns the whole lines of the log, without the collector's own.
func (j *job) log() (all records) {
	j.Helper()
	text, _ := os.ReadFile(j.path("logs/app.jsonl"))
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		r := record{line: line}
		if err := json.Unmarshal(line, &r); err != nil {
			j.Fatalf("%v: %v", err, r)
		}
		if r.App != "logbraid" {
			all = append(all, r)
		}
	}
	return all
}

func (all records) with(text string) records {
	return slices.DeleteFunc(slices.Clone(all), func(r record) bool { return !strings.Contains(r.Msg, text) })
}

func (all records) without(text string) records {
	return slices.DeleteFunc(slices.Clone(all), func(r record) bool { return strings.Contains(r.Msg, text) })
}

func (all records) messages() string {
	var messages []string
	for _, r := range all {
		messages = append(messages, r.Msg)
	}
	return strings.Join(messages, "|")
}

func (j *job) equal(what string, got, want any) {
	j.Helper()
	if got != want {
		j.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func (j *job) tool(name string) string {
	return needs.Program(j, name)
}

var pythons sync.Map // by module

// python returns an interpreter that has a module: TEST_PYTHON if that is set, else the system's or the first in PATH.
func (j *job) python(module string) string {
	if known, ok := pythons.Load(module); ok {
		return known.(string)
	}
	candidates := []string{"/usr/bin/python3", "python3"}
	if chosen := os.Getenv("TEST_PYTHON"); chosen != "" {
		candidates = []string{chosen}
	}
	for _, path := range candidates {
		if exec.Command(path, "-c", "import importlib.util as u; assert u.find_spec('"+module+"')").Run() == nil {
			pythons.Store(module, path)
			return path
		}
	}
	j.Skipf("needs %s in one of %q", module, candidates)
	return ""
}

func (j *job) source(path string) string {
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Stat(path)
	}
	testutil.Must(j, err)
	return path
}

// awaitGoFile is a line of shell that waits for the file "go", or for the end of the test.
const awaitGoFile = `until [ -e go ] || ! [ -d "$PWD" ]; do sleep 0.02; done; `

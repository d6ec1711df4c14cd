//go:build unix

package examples

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A serviceCase is one start of the example service.
type serviceCase struct {
	name    string
	args    []string
	scripts string
	stop    bool // send SIGTERM once a script has printed "saved"

	code    int
	records []string // "worker: message", in any order
	job     string   // its status; "" if the program creates no log
}

var serviceCases = []serviceCase{
	{name: "usage", code: 2},
	{name: "help", args: []string{"-h"}},
	{
		name: "return", args: []string{"-every=0", "scripts.txt"}, scripts: "echo saved\necho slow >&2",
		records: []string{"master: starting", "master: saved", "master: starting", "master: slow"}, job: "ended",
	},
	{
		name: "Fatal", args: []string{"missing.txt"}, code: 1,
		records: []string{"master: open missing.txt: no such file or directory", "master: program exited"}, job: "failed",
	},
	{
		name: "os.Exit", args: []string{"scripts.txt"}, scripts: "echo no space >&2; exit 7", code: 3,
		records: []string{"master: starting", "master: no space", "script1: worker failed", "master: script failed"}, job: "ended",
	},
	{
		name: "os.Exit with passthrough", args: []string{"-passthrough", "scripts.txt"}, code: 3,
		scripts: "echo saved\necho ERROR no space >&2; exit 7",
		records: []string{
			"master: starting", "script1: saved",
			"master: starting", "script2: ERROR no space", "script2: worker failed", "master: script failed",
		},
		job: "ended",
	},
	{
		name: "SIGTERM", args: []string{"-every=1h", "scripts.txt"}, scripts: "echo saved", stop: true,
		records: []string{"master: starting", "master: saved", "master: stopping"}, job: "ended",
	},
}

// The service prints and exits as it does without logbraid, and its log has each record once.
func TestServiceBehavesAsWithoutLogbraid(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	plain := testutil.Build(t, filepath.Join(t.TempDir(), "service"), "./testdata/plainservice")
	service := testutil.Build(t, filepath.Join(t.TempDir(), "service"), "./service")
	for _, c := range serviceCases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			want, got := c.run(t, plain, t.TempDir()), c.run(t, service, dir)
			if got != want || got.Code != c.code {
				t.Errorf("got\n%+v\nwant exit code %d and, as without logbraid,\n%+v", got, c.code, want)
			}
			c.checkLog(t, dir)
		})
	}

	// The wrapper logs what the service prints. In another directory, that is all it gets.
	for _, wrapperDir := range []string{"logs", "other"} {
		t.Run("under logbraid run --dir "+wrapperDir, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			testutil.WriteFile(t, filepath.Join(dir, "scripts.txt"), "echo saved")
			env := append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m", "SERVICE="+service)
			console := shell(t, dir, env, "logbraid run -q --dir "+wrapperDir+` -- "$SERVICE" -every=0 scripts.txt`)
			log := testutil.ReadFile(t, filepath.Join(dir, wrapperDir, "app.jsonl"))
			if strings.Count(console, "msg=saved") != 1 || strings.Count(log, "saved") != 1 {
				t.Errorf("want the line once on the console and once in the log, got\n%s\nand\n%s", console, log)
			}
		})
	}

	t.Run("second instance", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		c := serviceCase{args: []string{"-every=1h", "scripts.txt"}, scripts: "echo saved", stop: true}
		first := c.start(t, service, dir)
		if got, want := c.run(t, service, dir), c.run(t, plain, t.TempDir()); got != want {
			t.Errorf("got\n%+v\nwant, as without logbraid,\n%+v", got, want)
		}
		first.Signal(syscall.SIGTERM)
		first.WaitOK()
	})
}

// An outcome is what the caller of a program sees.
type outcome struct {
	Code           int
	Stdout, Stderr string
}

func (c serviceCase) start(t *testing.T, program, dir string) *harness.Process {
	testutil.WriteFile(t, filepath.Join(dir, "scripts.txt"), c.scripts)
	p := harness.Start(t, harness.Command{
		Args: append([]string{program}, c.args...), Dir: dir, Env: []string{"LOGBRAID_CLOSE_TIMEOUT=5m"},
	})
	if c.stop {
		harness.Until(t, "the script's output", func() bool { return strings.Contains(p.Stderr(), "saved") })
	}
	return p
}

func (c serviceCase) run(t *testing.T, program, dir string) outcome {
	p := c.start(t, program, dir)
	if c.stop {
		p.Signal(syscall.SIGTERM)
	}
	code := p.Wait()
	return outcome{code, p.Stdout(), strings.ReplaceAll(p.Stderr(), program, "service")}
}

func (c serviceCase) checkLog(t *testing.T, dir string) {
	if c.job == "" {
		if _, err := os.Stat(filepath.Join(dir, "logs")); err == nil {
			t.Error("got a log directory, want none")
		}
		return
	}
	// Fatal waits only a second for delivery. On a busy machine, the next job delivers the rest.
	env := append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m")
	shell(t, dir, env, "logbraid run -q -- true; logbraid verify")

	var jobs []struct{ Status string }
	testutil.Must(t, json.Unmarshal([]byte(shell(t, dir, env, "logbraid jobs --json")), &jobs))
	if len(jobs) != 2 || jobs[0].Status != c.job {
		t.Errorf("got the jobs %v, want the service's as %s, and one more", jobs, c.job)
	}

	var got []string
	for line := range strings.Lines(testutil.ReadFile(t, filepath.Join(dir, "logs", "app.jsonl"))) {
		if r := testutil.Value(record.Parse([]byte(line))); r.App == "service" {
			got = append(got, r.Worker+": "+r.Msg)
		}
	}
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(c.records)); !slices.Equal(got, want) {
		t.Errorf("got the records\n%q\nwant\n%q", got, want)
	}
}

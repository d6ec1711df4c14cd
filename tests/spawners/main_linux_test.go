package spawners

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// programVariable makes the test binary act as one of the programs. The libraries pass it on to their children.
const programVariable = "SPAWNERS_PROGRAM"

func TestMain(m *testing.M) {
	programs := map[string]func(){
		"prefork": preforkMain,
		"upgrade": upgradeMain,
		"host":    hostMain,
		"plugin":  pluginMain,
		"exec":    execMain,
		"setuid":  setuidMain,
		"daemon":  daemonMain,
	}
	if main, ok := programs[os.Getenv(programVariable)]; ok {
		main()
		return
	}
	hermetic.Run(m.Run)
}

// A program runs in dir, and logs to dir/logs.
type program struct {
	*testutil.Child
	t      *testing.T
	dir    string
	stderr testutil.Buffer
}

func start(t *testing.T, name, dir string, env ...string) *program {
	t.Helper()
	p := &program{t: t, dir: dir}
	t.Cleanup(func() { t.Log("standard error:", p.stderr.String()) })
	cmd := testutil.Self(programVariable+"="+name, "LOGBRAID_CLOSE_TIMEOUT=2m", hermetic.Env(t))
	cmd.Env = append(cmd.Env, env...)
	cmd.Dir = dir
	cmd.Stderr = &p.stderr
	cmd.WaitDelay = testutil.Timeout
	p.Child = testutil.Start(t, cmd)
	return p
}

// wait waits for the program and for the children that have its output.
func (p *program) wait(wantCode int) {
	p.t.Helper()
	p.Rest()
	if state := p.Wait(); state.ExitCode() != wantCode {
		p.t.Fatalf("got %v, want exit status %d", state, wantCode)
	}
}

// logbraid returns the output of a command, which must succeed.
func (p *program) logbraid(args ...string) []byte {
	p.t.Helper()
	cmd := exec.Command(harness.Program(p.t, "logbraid"), args...)
	cmd.Dir = p.dir
	cmd.Stderr = &p.stderr
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("logbraid %v: %v\n%s", args, err, out)
	}
	return out
}

// expectRecords checks how many of a worker's records contain text.
func (p *program) expectRecords(want int, worker, text string) {
	p.t.Helper()
	log := testutil.ReadFile(p.t, filepath.Join(p.dir, "logs", "app.jsonl"))
	got := 0
	for line := range strings.Lines(log) {
		if strings.Contains(line, `"worker":"`+worker+`"`) && strings.Contains(line, text) {
			got++
		}
	}
	if got != want {
		p.t.Errorf("got %d records of %s with %s, want %d:\n%s", got, worker, text, want, log)
	}
}

// expectJobs checks the status of each job.
func (p *program) expectJobs(want string) {
	p.t.Helper()
	var jobs []struct{ Status string }
	testutil.Must(p.t, json.Unmarshal(p.logbraid("jobs", "--json"), &jobs))
	var statuses []string
	for _, job := range jobs {
		statuses = append(statuses, job.Status)
	}
	if got := strings.Join(statuses, " "); got != want {
		p.t.Errorf("got the jobs %q, want %q", got, want)
	}
}

// expectClean checks that the log is complete and has no error.
func (p *program) expectClean() {
	p.t.Helper()
	p.logbraid("verify")
	if out := p.logbraid("logs", "--level", "error"); len(out) > 0 {
		p.t.Errorf("got errors, want none:\n%s", out)
	}
}

//go:build integration && unix

package programs

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// newScript is a job whose Python finds the module and the logbraid program, without a wrapper.
func newScript(t *testing.T) *job {
	j := newJob(t)
	// A killed master leaves its directory there. The name is short, since multiprocessing makes sockets below it.
	tmp, err := os.MkdirTemp("", "t")
	testutil.Must(t, err)
	t.Cleanup(func() {
		// A master outlives a script that skips its exit handlers, and must not write while its directory is removed.
		testutil.Until(t, "the script's master to end", func() bool {
			return runtime.GOOS != "linux" || !slices.ContainsFunc(j.masters(), func(pid int) bool { return syscall.Kill(pid, syscall.SIGKILL) == nil })
		})
		os.RemoveAll(tmp)
	})
	j.env = append(j.env, "PYTHONPATH="+j.source("../../python"), "TMPDIR="+tmp,
		"PATH="+filepath.Dir(harness.Program(t, "logbraid"))+":"+os.Getenv("PATH"))
	return j
}

// script runs a program that must succeed, as main.py.
func (j *job) script(text string, args ...string) *harness.Process {
	j.Helper()
	j.write("main.py", text)
	p := j.program(append([]string{j.python("sys"), "main.py"}, args...)...)
	p.WaitOK()
	return p
}

// masters returns the processes that the module has started for the job's log. It needs /proc.
func (j *job) masters() (pids []int) {
	if runtime.GOOS != "linux" {
		j.Skip("needs /proc")
	}
	dir, _ := filepath.EvalSymlinks(j.dir)
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		if text, _ := os.ReadFile(process + "/cmdline"); strings.Contains(string(text), "\x00serve\x00--dir="+dir+"/") {
			pid, _ := strconv.Atoi(filepath.Base(process))
			pids = append(pids, pid)
		}
	}
	return pids
}

// isComplete reports whether "logbraid verify" calls the log complete.
func (j *job) isComplete() (bool, string) {
	p := j.program(harness.Program(j.T, "logbraid"), "verify", "--json")
	var report struct{ Verdict struct{ State string } }
	code := p.Wait()
	if err := json.Unmarshal([]byte(p.Stdout()), &report); err != nil || report.Verdict.State == "" {
		j.Fatalf("verify: %v\n%s", err, p.Output())
	}
	return code == 0 && report.Verdict.State == "complete", p.Output()
}

// ledger returns the entries of the file "ledger" that are not in the log as values of a key. None may be there twice.
func (j *job) ledger(key string) (entries int, missing []string) {
	j.Helper()
	logged := map[string]bool{}
	for _, r := range j.log() {
		var fields map[string]json.RawMessage
		_ = json.Unmarshal(r.line, &fields)
		id := strings.Trim(string(fields[key]), `"`)
		if id != "" && logged[id] {
			j.Fatalf("twice: %v", r)
		}
		logged[id] = true
	}
	for id := range strings.FieldsSeq(j.read("ledger")) {
		if entries++; !logged[id] {
			missing = append(missing, id)
		}
	}
	return entries, missing
}

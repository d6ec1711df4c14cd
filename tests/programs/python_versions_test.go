//go:build integration && unix

package programs

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// asPID1 returns a wrapper that runs a command as a container's first process, or skips the test.
func asPID1(t *testing.T) []string {
	needs.Linux(t, "PID namespaces")
	unshare := []string{"unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if exec.Command(unshare[0], append(unshare[1:], "true")...).Run() != nil {
		t.Skip("cannot make a PID namespace")
	}
	return unshare
}

// The kernel does not let a signal that is sent to PID 1 kill it. Its child dies of the same signal.
func TestPID1SurvivesABRT(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, ending := range map[string]string{
		"dir/return": "abort()", "dir/at the exit": "late.append(abort)",
		"run/return": "abort()", "run/os._exit": "abort(); os._exit(0)",
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", `
import atexit
late = []
atexit.register(lambda: [call() for call in late])
import logbraid, multiprocessing, os, resource, signal
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
logbraid.setup_logging(dir="logs")
def abort(): os.kill(os.getpid(), signal.SIGABRT)
child = multiprocessing.get_context("fork").Process(target=abort)
child.start(); child.join()
`+ending)
			command := append(asPID1(t), j.python("sys"), "main.py")
			if strings.HasPrefix(name, "run/") {
				command = j.logbraid(append([]string{"run", "--"}, command...)...)
			}
			j.program(command...).WaitOK()
			log := j.read("logs/app.jsonl")
			j.equal("signals in "+log, strings.Count(log, `"signal":"SIGABRT"`), 1)
			j.equal("stacks in "+log, strings.Count(log, "in abort"), 1)
		})
	}
}

// A fork server outlives the script, and the end of a container's first process kills all others. Python 3.14 has the
// server import the script; every version has it import the modules that the script names.
func TestForkServerUnderPID1(t *testing.T) {
	long.Costly(t)
	unshare := asPID1(t)
	t.Parallel()
	for _, preload := range []string{"__main__", "setup", "nested"} {
		t.Run(preload, func(t *testing.T) {
			j := newScript(t)
			j.write("setup.py", `import logbraid, logging; logbraid.setup_logging(dir="logs"); logging.info("imported")`)
			// Python 3.15 preloads in a function that the server's main calls.
			j.write("nested.py", `from multiprocessing import forkserver; exec("import setup", vars(forkserver))`)
			j.write("main.py", `
import logging, multiprocessing, setup, sys
def place(n): logging.info("item")
if __name__ == "__main__":
    multiprocessing.set_forkserver_preload(sys.argv[1:])
    with multiprocessing.get_context("forkserver").Pool(2) as pool: pool.map(place, range(20))
`)
			j.program(append(unshare[:len(unshare):len(unshare)], j.python("sys"), "main.py", preload)...).WaitOK()
			complete, report := j.isComplete()
			j.equal(report, complete, true)
			j.equal("records", len(j.log().with("item")), 20)
			jobs := j.program(harness.Program(t, "logbraid"), "jobs")
			jobs.WaitOK()
			j.equal(jobs.Output(), strings.Count(jobs.Stdout(), "main.py"), 1)
		})
	}
}

// A subinterpreter inherits nothing, and runs the script's top level again.
func TestSubinterpreters(t *testing.T) {
	j := newScript(t)
	j.write("main.py", `
import concurrent.futures, logbraid, logging
logbraid.setup_logging(dir="logs")
def place(n): logging.info("item")
if __name__ == "__main__":
    with concurrent.futures.InterpreterPoolExecutor(2) as pool: list(pool.map(place, range(20)))
`)
	j.program(j.python("concurrent.interpreters"), "main.py").WaitOK()
	complete, report := j.isComplete()
	j.equal(report, complete, true)
	j.equal("records", len(j.log().with("item")), 20)
}

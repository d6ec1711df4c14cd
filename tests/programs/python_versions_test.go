//go:build unix

package programs

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// A fork server outlives the script, and the end of a container's first process kills all others. Python 3.14 has the
// server import the script; every version has it import the modules that the script names.
func TestForkServerUnderPID1(t *testing.T) {
	needs.Linux(t, "PID namespaces")
	unshare := []string{"unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if exec.Command(unshare[0], append(unshare[1:], "true")...).Run() != nil {
		t.Skip("cannot make a PID namespace")
	}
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

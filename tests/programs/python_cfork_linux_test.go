//go:build integration

package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// forkInC defines a fork that runs none of Python's hooks, and a wait that keeps the GIL, like those of uWSGI's master.
const forkInC = `
import ctypes, logging, multiprocessing, os, signal, sys, threading, logbraid
libc = ctypes.PyDLL(None)
sys.setswitchinterval(1000)  # or a child could inherit another thread's request for the GIL
def in_worker(work, *args):
    pid = libc.fork()
    if not pid:
        work(*args)
        os._exit(0)
    status = ctypes.c_int()
    libc.waitpid(pid, ctypes.byref(status), 0)
    return pid, status.value
`

// withAndWithoutWrapper runs a test with the command that starts main.py, without a wrapper and under one.
func withAndWithoutWrapper(t *testing.T, test func(j *job, command []string)) {
	t.Parallel()
	t.Run("alone", func(t *testing.T) {
		j := newScript(t)
		test(j, []string{j.python("sys"), "main.py"})
	})
	t.Run("wrapped", func(t *testing.T) {
		j := newScript(t)
		test(j, []string{harness.Program(t, "logbraid"), "run", "--", j.python("sys"), "main.py"})
	})
}

func TestForkInCHasItsOwnRecordsAndTasks(t *testing.T) {
	withAndWithoutWrapper(t, func(j *job, command []string) {
		j.write("main.py", forkInC+`
def crash(request):
    with logbraid.context(request=request):
        logging.info("serving %d", request)
        os.kill(os.getpid(), signal.SIGSEGV)
logbraid.setup_logging(dir="logs")
print(in_worker(crash, 0)[0], file=open("pid0", "w"), end="")  # the parent has no table yet
with logbraid.context(role="master"):
    print(in_worker(crash, 1)[0], file=open("pid1", "w"), end="")
    in_worker(logging.info, "outside any block")
    in_worker(int)
    in_worker(sys.exit)  # leaves the parent's block, and runs the exit handlers
    os._exit(3)
`)
		j.equal("exit code", j.program(command...).Wait(), 3)
		deaths := j.await(2, "child process killed")
		for request := range 2 {
			pid := j.read(fmt.Sprint("pid", request))
			served := j.await(1, fmt.Sprint("serving ", request))[0]
			j.equal("pid of "+served.String(), fmt.Sprint(served.PID), pid)
			named := 0
			for _, death := range deaths {
				if death.PID == served.PID && death.has(fmt.Sprintf(`"contexts":[{"request":%d}]`, request)) {
					named++
				}
			}
			j.equal(fmt.Sprint("deaths with request ", request, " in ", deaths), named, 1)
		}
		outside := j.await(1, "outside any block")[0]
		j.equal("the parent's field in "+outside.String(), outside.has(`"role"`), false)
		end := j.await(1, "worker failed")[0]
		j.equal("the parent's task in "+end.String(), end.has(`"contexts":[{"role":"master"}]`), true)
	})
}

func TestForkInCRunsInheritedHandlers(t *testing.T) {
	j := newScript(t)
	j.script(forkInC + `
def flood(name):
    for _ in range(1000): logging.info("%s %s", name, "x" * 500)  # more than a socket holds
def work():
    flood("worker")
    for method in "fork", "spawn":
        child = multiprocessing.get_context(method).Process(target=flood, args=(method,))
        child.start(); child.join()
    setup.stop()
if __name__ == "__main__":
    setup = logbraid.setup_logging(handlers=[logging.FileHandler("out")])
    assert in_worker(work)[1] == 0
    assert in_worker(setup.stop)[1] == 0
    child = multiprocessing.get_context("fork").Process(target=flood, args=("sibling",))
    child.start(); child.join()
`)
	for _, name := range []string{"worker", "fork", "spawn", "sibling"} {
		j.equal("lines of "+name, strings.Count(j.read("out"), name+" x"), 1000)
	}
}

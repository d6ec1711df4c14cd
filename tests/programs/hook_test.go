//go:build integration && unix

package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

func checkPool(j *job, log records) {
	j.Helper()
	for n := range 4 {
		// On a slow machine the first half has a preview.
		lines := slices.DeleteFunc(log.with(fmt.Sprint("child ", n)), func(r record) bool { return r.Unfinished })
		j.equal("lines of a child", len(lines), 1)
		pid := lines[0].PID
		if lines[0].Msg != fmt.Sprint("child ", n, " ", strings.Repeat("x", 70000), " ", pid) || lines[0].Worker != "w1" {
			j.Errorf("torn, or of another process: %v", lines)
		}
		failed := log.with(fmt.Sprint("failed ", n))
		if len(failed) != 1 || failed[0].PID != pid || failed[0].Error != fmt.Sprint("KeyError: ", pid) || !strings.Contains(failed[0].Stack, "in work") {
			j.Errorf("traceback of %d: %v", pid, failed)
		}
	}
}

// eachPool runs a test with the command of each kind of pool; without CI only with one.
func eachPool(t *testing.T, always string, test func(j *job, command []string)) {
	t.Parallel()
	for method, module := range map[string]string{"fork": "sys", "spawn": "sys", "forkserver": "sys", "futures": "sys", "joblib": "joblib"} {
		t.Run(method, func(t *testing.T) {
			if method != always {
				long.Costly(t)
			}
			j := newJob(t)
			test(j, []string{"--", j.python(module), j.source("testdata/pool.py"), method})
		})
	}
}

func TestPythonHookLogsUnmodifiedPool(t *testing.T) {
	eachPool(t, "fork", func(j *job, command []string) { checkPool(j, j.run(command...)) })
}

func TestPoolStartedByScriptInVenv(t *testing.T) {
	j := newJob(t)
	j.program(j.python("venv"), "-m", "venv", "--without-pip", "venv").WaitOK()
	checkPool(j, j.run("--", "sh", "-c", `. venv/bin/activate; python "$0" fork 2>&1; true`, j.source("testdata/pool.py")))
}

func TestSimultaneousCrashes(t *testing.T) {
	long.Costly(t)
	j := newJob(t)
	log := j.run("--", j.python("sys"), "-c", `
import io, multiprocessing, os, sys
c = multiprocessing.get_context("fork")
def work():
    sys.stderr = io.TextIOWrapper(open(2, "wb", closefd=False))  # one write, so that no pause can end the trace
    gate.wait()
    raise OSError(os.getpid())
gate = c.Barrier(12)
for _ in range(12): c.Process(target=work).start()
`)
	j.equal("records", len(log), 12)
	for _, r := range log {
		if r.Level != "error" || r.Error != fmt.Sprint("OSError: ", r.PID) || strings.Count(r.Stack, "in work") != 1 {
			t.Error(r)
		}
	}
}

func TestTracebackIsNotAttachedToPreviousRecord(t *testing.T) {
	j := newJob(t)
	j.start("--", j.python("sys"), "-c", `import logging; logging.basicConfig(level=20); logging.info("fine"); 1/0`).Wait()
	if log := j.log(); log[0].Stack != "" || len(log.with("ZeroDivisionError")) != 1 {
		t.Error(log)
	}
}

func TestStdoutOfKilledPythonIsLogged(t *testing.T) {
	j := newJob(t)
	p := j.start("--", j.python("sys"), "-c", "import os\nfor i in range(50): print('row', i)\nos.kill(os.getpid(), 9)")
	j.equal("exit code", p.Wait(), 137)
	j.equal("lines", len(j.log().with("row")), 50)
}

func TestPythonHookIsTransparent(t *testing.T) {
	j := newJob(t, "PYTHONPATH=own")
	j.write("own/sitecustomize.py", "import builtins\nbuiltins.runs = getattr(builtins, 'runs', 0) + 1\nmine = True\n")
	j.write("main.py", `
import os, sitecustomize, subprocess, sys
assert sitecustomize.mine and runs == 1 and sys.excepthook is sys.__excepthook__
child = subprocess.run([sys.executable, "-c", "print('captured'); 1/0"], capture_output=True, text=True)
assert child.stdout == "captured\n" and child.stderr.startswith("Traceback"), child
with open("/dev/stdout", "w") as out: out.write("by name\n")
saved = os.dup(1)
os.dup2(os.open("forked", os.O_WRONLY | os.O_CREAT), 1)
if os.fork() == 0:
    print("to a file", flush=True)
    os._exit(0)
os.wait()
os.dup2(saved, 1)
print("restored")
`)
	log := j.run("--", "sh", "-ec", `"$0" main.py; "$0" -c 'print("redirected")' >file; "$0" -c 'print("piped")' | tr a-z A-Z >upper`, j.python("sys"))
	j.equal("log", log.messages(), "by name|restored")
	j.equal("files", j.read("forked")+j.read("file")+j.read("upper"), "to a file\nredirected\nPIPED\n")
}

func TestPythonRunsWithDisabledOrBrokenHook(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, args := range map[string][]string{
		"turned off":  {"--no-python-hook", "--"},
		"no socket":   {"--", "sh", "-c", `rm "${_LOGBRAID_RELAY:?}/socket"; exec "$@"`, "sh"},
		"broken hook": {"--", "sh", "-c", `cp -R "${PYTHONPATH:?}" hook; echo '(' >hook/_logbraid_relay.py; PYTHONPATH=$PWD/hook exec "$@"`, "sh"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			log := j.run(append(args, j.python("sys"), "-c", "import logbraid; print('runs')")...)
			j.equal("log", log.messages(), "runs")
			j.equal("pid", log[0].PID, 0)
		})
	}
}

// Children for which the relay has no descriptors left keep their parent's pipes.
func TestMoreChildrenThanDescriptors(t *testing.T) {
	long.Costly(t)
	j := newJob(t)
	j.program(append([]string{"sh", "-c", `ulimit -n 80; exec "$@"`, "sh"}, j.embedded("--", j.python("sys"), "-c", `
import os
(hold, release), (wait, started) = os.pipe(), os.pipe()
for i in range(50):
    if os.fork() == 0:
        os.close(release); os.write(started, b"."); os.read(hold, 1); print("child"); os._exit(0)
    os.read(wait, 1)
os.close(release)
for i in range(50): assert os.wait()[1] == 0
`)...)...).WaitOK()
	j.equal("lines", len(j.log().with("child")), 50)
}

// Nothing in the text tells these lines from prints, least of all on a stream that has had some.
func TestOneRecordForEachLoggingCall(t *testing.T) {
	j := newJob(t)
	j.write("main.py", `
import io, sys
assert "logging" not in sys.modules and "threading" not in sys.modules
import logging
copy = io.StringIO()
logging.basicConfig(level=20, handlers=[logging.StreamHandler(), logging.StreamHandler(copy)])
print("printed", file=sys.stderr)
logging.info("query\nSELECT 1\n\nERROR: quoted")
print("printed", file=sys.stderr)
logging.warning("here", stack_info=True)
try:
    try: 1 / 0
    except Exception as cause: raise ValueError("first\n\n" + "x" * 70000) from cause
except Exception: logging.info("two\nlines", exc_info=True, stack_info=True)
assert copy.getvalue().startswith("INFO:root:query\nSELECT 1\n")
`)
	log := j.run("--", "sh", "-ec", `"$0" main.py; "$0" main.py 2>file`, j.python("sys"))
	j.equal("messages", log.messages(), "printed|INFO:root:query\nSELECT 1\n\nERROR: quoted|printed|WARNING:root:here|INFO:root:two\nlines")
	j.equal("levels", log[1].Level+log[3].Level+log[4].Level, "infowarninfo")
	j.equal("stack_info", log[3].Error == "" && strings.HasPrefix(log[3].Stack, "Stack ("), true)
	j.equal("exc_info", log[4].Error == "ValueError: first\n\n"+strings.Repeat("x", 70000) && strings.Contains(log[4].Stack, "ZeroDivisionError"), true)
	j.equal("redirected", strings.HasPrefix(j.read("file"), "printed\nINFO:root:query\nSELECT 1\n"), true)
}

func TestUncaughtExceptionOfSeveralLines(t *testing.T) {
	j := newJob(t)
	p := j.start("--", j.python("sys"), "-c", `import sys; print("printed", file=sys.stderr); raise ValueError("2 errors\n\nprice\nsize")`)
	j.equal("exit code", p.Wait(), 1)
	log := j.log()
	j.equal("messages", log.messages(), "printed|ValueError: 2 errors\n\nprice\nsize|worker failed")
	j.equal("level", log[1].Level, "error")
}

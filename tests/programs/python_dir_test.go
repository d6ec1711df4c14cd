//go:build integration && unix

package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestSetupLoggingKeepsProcessState(t *testing.T) {
	j := newScript(t)
	j.write("main.py", `
import atexit, logging, multiprocessing, os, signal, sys, threading
atexit.register(logging.info, "at exit")
def state(): return [signal.getsignal(n) for n in range(1, 32)], [os.fstat(n)[1:3] for n in range(3)], threading.active_count()
before = state()
if sys.argv[1:]: import logbraid; logbraid.setup_logging(dir="logs")
assert state() == before
try: print(os.waitpid(-1, os.WNOHANG))
except ChildProcessError: print(input(), "no children")
logging.getLogger("orders").warning("warned")
logging.warning("by a root function")
logging.root.handlers[:] = [h for h in logging.root.handlers if not isinstance(h, logging.StreamHandler)]
os.chdir("/")
def fail(error): raise error
for kind, error in (threading.Thread, KeyError(1)), (multiprocessing.get_context("fork").Process, OSError(2)):
    other = kind(target=fail, args=(error,)); other.start(); other.join()
logging.basicConfig(format="own %(message)s", level="INFO")
fail(ValueError(3))
`)
	var outputs []string
	for _, args := range []string{"", "dir"} {
		p := j.program("sh", "-c", `echo typed | "$0" "$PWD/main.py" `+args, j.python("sys"))
		j.equal("exit code", p.Wait(), 1)
		var lines []string
		for line := range strings.Lines(p.Stdout() + p.Stderr()) {
			// Before Python 3.11 a traceback cannot be told to leave out the module's frame.
			if !strings.Contains(line, "_uncaught.py") && strings.TrimSpace(line) != "own()" {
				lines = append(lines, line)
			}
		}
		outputs = append(outputs, strings.Join(lines, ""))
	}
	j.equal("console", outputs[1], outputs[0])
	log := j.log()
	wanted := []string{`"warned"`, `"by a root function"`, `"OSError: 2"`, `"ValueError: 3"`, `"at exit"`}
	if j.program(j.python("sys"), "-c", "from threading import excepthook").Wait() == 0 { // since Python 3.8
		wanted = append(wanted, `"KeyError: 1"`)
	}
	j.equal("messages", len(log), len(wanted))
	for _, want := range append(wanted, `"app":"main"`) {
		j.equal(want, strings.Contains(j.read("logs/app.jsonl"), want), true)
	}
	j.equal("processes left", len(j.masters()), 0)
	complete, report := j.isComplete()
	j.equal(report, complete, true)
}

// checkJob runs a program of jobs.py. Each call in its ledger is in the log once, or the log does not claim to be complete.
func checkJob(j *job, command []string, calls int) {
	p := j.program(command...)
	last := command[len(command)-1]
	if code := p.Wait(); code != 0 && last != "parent" {
		j.Fatalf("exit code %d\n%s", code, p.Output())
	}
	if last == "parent" || last == "killed" {
		harness.Until(j.T, "the children", func() bool { return strings.Count(j.read("ledger"), "\n") == calls })
		harness.Until(j.T, "the master's end", func() bool { return len(j.masters()) == 0 })
	}
	entries, missing := j.ledger("id")
	complete, report := j.isComplete()
	j.equal("calls", entries, calls)
	if last == "master" {
		j.equal(report, complete, false)
		j.equal("warnings", strings.Count(p.Stderr(), "logbraid: "), 1)
		j.equal("records on stderr", strings.Count(p.Stderr(), "INFO job: call"), 2*99+1)
	} else {
		j.equal("missing", strings.Join(missing, " "), "")
		j.equal(report, complete, true)
		j.equal(p.Stderr(), strings.Contains(p.Stderr(), "logbraid: "), false)
	}
	harness.Until(j.T, "the master's end", func() bool { return len(j.masters()) == 0 })
	j.Logf("%d calls, %d not in the log, complete: %v", entries, len(missing), complete)
}

var poolCalls = map[string]int{"nobody": 501, "parent": 500, "child": 402, "master": 501}

func TestScriptLogSurvivesKills(t *testing.T) {
	t.Parallel()
	for _, victim := range []string{"parent", "master"} {
		t.Run(victim, func(t *testing.T) {
			j := newScript(t)
			j.masters()
			checkJob(j, []string{j.python("sys"), j.source("testdata/python/jobs.py"), "pool", "fork", victim}, poolCalls[victim])
		})
	}
}

// The second script uses the first one's master, and goes on when that has ended.
func TestPythonScriptsShareALogDirectory(t *testing.T) {
	j := newScript(t)
	j.write("main.py", `
import logbraid, logging, sys
setup = logbraid.setup_logging(dir="logs")
for line in sys.stdin:
    logging.info(line.strip())
    setup.stop()
    print("logged", line, end="", flush=True)
`)
	log := func(p *harness.Process, text string) {
		p.Send(text)
		p.WaitLine("logged")
		j.equal("records of "+text, len(j.log().with(text)), 1)
	}
	first := j.program(j.python("sys"), "main.py")
	log(first, "one")
	second := j.program(j.python("sys"), "main.py")
	log(second, "two")
	for i, p := range []*harness.Process{first, second} {
		log(p, fmt.Sprint("last of ", i))
		p.CloseInput()
		p.WaitOK()
		j.equal("warnings", p.Stderr(), "")
	}
	complete, report := j.isComplete()
	j.equal(report, complete, true)
	for _, job := range []string{"last", "previous"} {
		p := j.program(harness.Program(t, "logbraid"), "logs", "--job", job, "--app", "main", "--json")
		p.WaitOK()
		j.equal("records of the "+job+" job", strings.Count(p.Stdout(), `"app":"main"`), 2)
	}
}

func TestSetupLoggingFallsBackToStderr(t *testing.T) {
	t.Parallel()
	for want, arguments := range map[string]string{
		"not in PATH":     `dir=(os.environ.pop("PATH"), "logs")[1]`,
		"not a directory": `dir="main.py/logs"`,
		"rotat":           `dir="logs", handlers=["json://logs/a.jsonl?rotat=1"]`,
	} {
		t.Run(want, func(t *testing.T) {
			j := newScript(t)
			p := j.script(`
import logbraid, logging, multiprocessing, os
if __name__ == "__main__":
    logbraid.setup_logging(` + arguments + `)
    logging.info("parent")
    child = multiprocessing.get_context("fork").Process(target=logging.info, args=("child",)); child.start()
`)
			lines := strings.Split(asctime.ReplaceAllString(p.Stderr(), ""), "\n")
			j.equal(p.Stderr(), strings.HasPrefix(lines[0], "logbraid: cannot write the log") && strings.Contains(lines[0], want), true)
			j.equal("records", strings.Join(lines[1:], "|"), " INFO root: parent| INFO root: child|")
		})
	}
}

// A daemon closes the pipes, which ends the master. One that restores SIGPIPE must survive the master's death.
func TestSetupLoggingInDaemonizedScript(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.masters()
	j.env = append(j.env, "PYTHONPATH="+j.source("../../python")+":"+j.source("testdata/python"))
	p := j.script(`
import jobs, logbraid, logging, os, signal
signal.signal(signal.SIGPIPE, signal.SIG_DFL)
setup = logbraid.setup_logging(dir="logs")
logging.info("before")
os.closerange(3, 100)
files = [open("data", "a") for _ in range(9)]
jobs.until(lambda: not jobs.master_pid())
logging.info("after")
setup.stop()
jobs.kill_master()
logging.info("alive")
`)
	j.equal("log", j.log().messages(), "before|after")
	j.equal("a file that got a pipe's descriptor", j.read("data"), "")
	j.equal(p.Stderr(), strings.HasSuffix(p.Stderr(), "INFO root: alive\n"), true)
}

func TestPythonQueueStyleAPIWithEachStartMethod(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"spawn", "fork", "forkserver"} {
		t.Run(method, func(t *testing.T) {
			if method != "spawn" {
				long.Costly(t)
			}
			j := newScript(t)
			p := j.script(`
import logging, multiprocessing, os, sys
from logbraid import setup_logging, configure_worker, getLogger, info
def mask(record):
    record.msg, record.args = "<" + record.getMessage().replace("s3cret", "***"), None
    return True
def work(n):
    for i in range(100): getLogger("orders").info("%d %d s3cret", n, i)
def handlers():
    file = logging.FileHandler("own.log"); file.addFilter(mask)
    file.setFormatter(logging.Formatter("%(funcName)s %(message)s"))
    console = logging.StreamHandler(sys.stdout); console.setLevel("ERROR")
    return [file, console, "json://logs/app.jsonl"]
setup = setup_logging(dir="logs", handlers=handlers())
if __name__ == "__main__":
    with setup as cfg, multiprocessing.get_context(sys.argv[1]).Pool(2, configure_worker, (cfg.queue,)) as pool:
        pool.map(work, range(4))
        pool.apply(logging.error, ("failed",))
        info("main")
    print(len(open("own.log").readlines()), open("logs/app.jsonl").read().count('"msg":"<'), os.path.exists("logs/app.log"))
    info("later")
`, method)
			j.equal("console", p.Stdout()+p.Stderr(), "<failed\n402 402 False")
			next := map[int]int{}
			for line := range strings.Lines(j.read("own.log")) {
				var n, i int
				if _, err := fmt.Sscanf(line, "work <%d %d ***", &n, &i); err == nil && i == next[n] {
					next[n]++
				}
			}
			j.equal("in order, once", fmt.Sprint(next), "map[0:100 1:100 2:100 3:100]")
			log := j.log()
			j.equal("records", len(log), 403)
			j.equal("masked", len(log.with("***")), 400)
			j.equal("starts", strings.Count(j.read("logs/app.jsonl"), "collector started"), 1)
		})
	}
}

func TestPythonRead(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import itertools, logbraid, logging, warnings
def ids(records): return [record["id"] for record in records]
with logbraid.setup_logging(dir="logs"):
    for i in range(6): logging.info("row", extra={"id": i})
print(ids(logbraid.read("logs", filter="id>=4")))
print(ids(itertools.islice(logbraid.read(filter="id>=0", durable="a"), 3)), ids(logbraid.read(filter="id>=0", durable="a")))
for record in logbraid.read(filter="id>=5", follow=True):
    if record["id"] == 6: break
    logging.info("row", extra={"id": 6})
for arguments in {"filter": "id>("}, {"dir": "none"}:
    try: list(logbraid.read(**arguments))
    except (ValueError, OSError) as error: print(type(error).__name__)
with open("cut.jsonl", "w") as cut: cut.writelines(line for line in open("logs/app.jsonl") if '"id":2' not in line)
import os; os.mkdir("cut"); os.rename("cut.jsonl", "cut/app.jsonl")
with warnings.catch_warnings(record=True) as caught:
    print(ids(logbraid.read("cut", filter="id>=0")), {each.category.__name__ for each in caught})
`)
	j.equal("output", p.Stdout()+p.Stderr(), "[4, 5]\n[0, 1, 2] [2, 3, 4, 5]\nValueError\nOSError\n[0, 1, 3, 4, 5, 6] {'MissedRecordsWarning'}")
}

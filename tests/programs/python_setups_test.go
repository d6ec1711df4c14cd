//go:build integration && unix

package programs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// In whatever order handlers, filters, captured libraries and the module are set up: one record a call, with its
// context, no masked word in any file of the log, and the console that the program has without the log.
func TestPythonSetupWorksInAnyOrder(t *testing.T) {
	t.Parallel()
	for seed := range long.Or(16, 200) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			if seed >= 6 {
				long.Full(t)
			} else if seed >= 2 {
				long.Costly(t)
			}
			j := newScript(t)
			python, libraries := j.python("sys"), []string{"warnings"}
			if seed >= 2 && exec.Command(python, "-c", "import loguru, structlog").Run() == nil {
				libraries = append(libraries, "loguru", "structlog")
			}
			program := func(mode string) []string {
				return append([]string{python, j.source("testdata/python/setups.py"), strconv.Itoa(seed), mode}, libraries...)
			}
			without, with := program("none"), program("dir")
			wrapper := []string{harness.Program(t, "logbraid"), "run", "--quiet", "--"}
			if seed%2 == 1 {
				without = program("module")
				with = append(wrapper, without...)
			} else if seed%4 == 2 {
				with = append(wrapper, with...)
			}
			want := j.console(without, seed%2 == 0)
			j.equal("ledgers", errors.Join(os.Remove(j.path("ledger")), os.Remove(j.path("contexts"))), nil)
			j.equal("console", j.console(with, seed%2 == 0), want)
			calls, missing := j.ledger("number")
			j.equal("missing calls", strings.Join(missing, " "), "")
			j.equal("calls", calls >= 16, true)
			j.equal("records", len(j.log().without("child ")), calls)
			j.equal("number, trial and study", j.contexts(), j.read("contexts"))
			j.equal("app.log", j.exists("logs/app.log"), true)
			j.equal("walk", filepath.WalkDir(j.path("logs"), func(path string, entry fs.DirEntry, err error) error {
				if err == nil && entry.Type().IsRegular() {
					if text, _ := os.ReadFile(path); bytes.Contains(text, []byte("s3cret")) {
						t.Errorf("%s:\n%s", path, text)
					}
				}
				return err
			}), nil)
		})
	}
}

// contexts lists the calls of setups.py as its file "contexts" does.
func (j *job) contexts() string {
	lines := map[int]string{}
	for _, r := range j.log().with("call") {
		var fields struct{ Number, Trial, Study int }
		j.equal("fields", json.Unmarshal(r.line, &fields), nil)
		lines[fields.Number] = fmt.Sprintln(fields.Number, fields.Trial, fields.Study)
	}
	var text strings.Builder
	for _, number := range slices.Sorted(maps.Keys(lines)) {
		text.WriteString(lines[number])
	}
	return text.String()
}

var (
	asctime      = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d[:.]\d\d([,.]\d+)?`)
	spawnedChild = regexp.MustCompile(`(?s)child (spawn|forkserver).*`)
)

// console runs a program and returns its output. That of a spawned child may be left out: the module gives it levels.
func (j *job) console(args []string, skipSpawned bool) string {
	p := j.program(args...)
	p.WaitOK()
	streams := []string{p.Stdout(), p.Stderr()}
	for i := range streams {
		if skipSpawned {
			streams[i] = spawnedChild.ReplaceAllString(streams[i], "")
		}
	}
	return asctime.ReplaceAllString(strings.Join(streams, "\nstderr:\n"), "TIME")
}

func TestPythonWarnsOfUnsupportedSetup(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, logging, logging.handlers, multiprocessing, queue
def work(): logging.getLogger("orders").error("apart")
if __name__ == "__main__":
    logging.getLogger("queued").addHandler(logging.handlers.QueueHandler(queue.Queue()))
    logbraid.setup_logging(dir="logs")
    orders = logging.getLogger("orders"); orders.propagate = False; orders.addHandler(logging.FileHandler("orders.log"))
    logging.root.handlers[0].addFilter(lambda record, file=open("orders.log"): True)
    for method in "fork", "fork", "spawn", "spawn":
        child = multiprocessing.get_context(method).Process(target=work if method == "fork" else int)
        child.start(); child.join()
`)
	lines := strings.Split(strings.TrimSpace(p.Stderr()), "\n")
	j.equal(p.Stderr(), len(lines), 3)
	for i, want := range []string{"QueueHandler", `'orders' are not in the log.*/orders.log`, "filter <lambda> cannot be pickled"} {
		j.equal(lines[i], regexp.MustCompile("^logbraid: .*"+want).MatchString(lines[i]), true)
	}
	j.equal("own file", j.read("orders.log"), "apart\napart\n")
}

// The masks of a traceback, dict messages, names, and console handlers that do not write as StreamHandler does.
func TestPythonRecordsUnderLogbraidRun(t *testing.T) {
	j := newJob(t)
	j.write("main.py", `
import logbraid, logging, sys
class Direct(logging.StreamHandler):
    def emit(self, record): print("direct", record.levelname, file=self.stream)
def mask(record):
    if record.exc_info: record.exc_text = logging.Formatter().formatException(record.exc_info).replace("s3" + "cret", "***")
    return True
logbraid.setup_logging(dir="logs", names=True)
logging.root.addHandler(Direct(sys.stdout)); logging.root.handlers[1].addFilter(mask)
logging.info({"event": "item", "order": 7, "name": "n", "rows": 0}, extra={"rows": 1})
print("between")
logging.info('{"order": 8}')
try: raise KeyError("s3" + "cret")
except KeyError: logging.exception("failed")
`)
	p := j.program(harness.Program(t, "logbraid"), "run", "--quiet", "--", j.python("sys"), "main.py")
	p.WaitOK()
	j.equal("console", p.Stdout()+p.Stderr(), "direct INFO\nbetween\ndirect INFO\ndirect ERROR")
	log := j.log()
	j.equal("records", len(log), 4)
	for i, want := range []string{
		`"msg":"{'event': 'item', 'order': 7, 'name': 'n', 'rows': 0}","event":"item","order":7,"name":"n","rows":1,"thread":"MainThread","process":"MainProcess"`,
		`"msg":"between"`, `"msg":"{\"order\": 8}","order":8`, `"error":"KeyError: '***'"`,
	} {
		j.equal(log[i].String(), log[i].has(want) && !log[i].has("s3cret"), true)
	}
}

// While one thread is in a console handler, the handler must count as one for the others.
func TestPythonConsoleHandlerWithThreads(t *testing.T) {
	j := newJob(t)
	log := j.run("--", j.python("sys"), "-c", setUp+`
import threading
library = logging.getLogger("library"); library.propagate = False; library.addHandler(logging.StreamHandler())
arrived = threading.Event()
library.handlers[0].addFilter(lambda record: record.msg != "second" or arrived.set() or True)
other = threading.Thread(target=library.info, args=("second",))
class First:
    def __str__(self):
        if not other.ident: other.start(); arrived.wait()
        return "first"
library.info(First())
other.join()
`)
	j.equal(log.messages(), len(log) == 2 && log[0].Logger == "library" && log[1].Logger == "library", true)
}

func TestPrintInSignalHandler(t *testing.T) {
	j := newJob(t)
	p := j.start("--", j.python("sys"), "-c", `
import os, signal, sys
seen = steps = 0
class SecondSignal:  # Python calls repr, which runs signal handlers, for the text of the reentrancy error
    def __repr__(self): return str(sys.stdout.buffer.flush())
sys.stdout.buffer.raw.name = SecondSignal()
def handler(*_):
    global seen
    seen += 1
    print("signal\n", end="")
    if seen < 100: signal.setitimer(signal.ITIMER_REAL, .0001)
signal.signal(signal.SIGALRM, handler)
handler()
while seen < 100:
    print("step\n", end=""); steps += 1
with open("steps", "w") as file: file.write(str(steps))
os.kill(os.getpid(), 9)
`)
	j.equal("exit code", p.Wait(), 137)
	log := j.log()
	j.equal("lines of the handler", len(log.with("signal")), 100)
	j.equal("other lines", strconv.Itoa(len(log.with("step"))), j.read("steps"))
}

func TestPythonModuleOnPyPy(t *testing.T) {
	long.Costly(t)
	const program = "import logbraid, logging, sys; logbraid.setup_logging(dir=sys.argv[1] or None); logging.info('n', extra={'count': 7})"
	j := newScript(t)
	j.program(j.tool("pypy3"), "-c", program, "logs").WaitOK()
	log := j.run("--", j.tool("pypy3"), "-c", program, "")
	j.equal("records", len(log) == 2 && log[0].Count == 7 && log[1].Count == 7, true)
}

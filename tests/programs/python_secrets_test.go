//go:build integration && unix

package programs

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// textBelow returns the content of all files below a directory of the job.
func (j *job) textBelow(dir string) string {
	var all strings.Builder
	testutil.Must(j, fs.WalkDir(os.DirFS(j.dir), dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			all.WriteString(j.read(path))
		}
		return err
	}))
	return all.String()
}

// One program runs behind a QueueListener and with handlers=. What the first hides is in no file of the second.
func TestPythonHidesWhatQueueListenerHides(t *testing.T) {
	t.Parallel()
	for seed := range long.Or(4, 60) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			if seed > 0 {
				long.Costly(t)
			}
			j := newScript(t)
			method := []string{"fork", "spawn", "forkserver"}[seed%3]
			rounds := "4"
			if method == "fork" {
				rounds = "12" // one for each mask
			}
			program := func(mode string) []string {
				return []string{j.python("sys"), j.source("testdata/python/queue_masks.py"), mode, strconv.Itoa(seed), rounds, method}
			}
			j.program(program("queue")...).WaitOK()
			migrated := program("logbraid")
			if seed%2 == 1 {
				migrated = j.underRun(migrated...)
			}
			p := j.program(migrated...)
			p.WaitOK()
			j.equal("console", p.Stdout()+p.Stderr(), "")

			oracle := j.textBelow("queue")
			own := j.textBelow("logbraid")
			stored := j.textBelow("logs")
			log := j.log()
			passwords := strings.Fields(j.read("passwords"))
			hidden := 0
			for _, password := range passwords {
				if strings.Contains(oracle, password) {
					continue
				}
				hidden++
				if strings.Contains(own, password) {
					t.Errorf("%s is in a handler's file", password)
				}
				if strings.Contains(stored, password) {
					t.Errorf("%s is in the log directory", password)
				}
			}
			j.equal("the oracle hides passwords", hidden > len(passwords)/4, true)
			j.equal("records", len(log.with("call")), len(passwords))
			for name, text := range map[string]string{"the handlers' files": own, "the log": log.messages()} {
				j.equal("formatted arguments in "+name, strings.Count(text, "took 7%"), strings.Count(oracle, "took 7%"))
				j.equal("all prefixes in "+name, strings.Count(text, "[shop]") >= strings.Count(oracle, "[shop]"), true)
				j.equal("double prefixes in "+name, strings.Count(text, "[shop] [shop]"), 0)
			}
		})
	}
}

// The guide's mask hides a password on each path by which the module stores text.
func TestPythonStoresNoMaskedPassword(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/guides/python.md")
	testutil.Must(t, err)
	_, mask, _ := strings.Cut(string(page), "# prices.py\n")
	mask, _, _ = strings.Cut(mask, "logging.basicConfig")
	for seed := range long.Or(4, 40) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			if seed > 0 {
				long.Costly(t)
			}
			chance := rand.New(rand.NewPCG(uint64(seed), 0))
			start := fmt.Sprint("pw", chance.Uint64()) // no encoding changes this part
			password := start
			awkward := []rune(`/+=%?#^@: "'\{}é`)
			for range 8 {
				password += string(awkward[chance.IntN(len(awkward))])
			}
			j := newScript(t)
			j.env = append(j.env, "PASSWORD="+password)
			j.write("main.py", mask+`
import contextlib, multiprocessing, os, sys
PASSWORD = os.environ["PASSWORD"]
mask = Mask(PASSWORD)
def connect(): raise ConnectionError("refused " + PASSWORD)
def needs_user(record): return record.name != "web" or record.user
def mask_field(record):
    if hasattr(record, "key"): record.key = "***"
    return True
class Database(logging.Handler):
    def emit(self, record):
        if record.name == "db": connect()
def work():
    logging.info("argument %s", PASSWORD)
    try: connect()
    except ConnectionError as error: logging.exception("traceback"); logging.error(error)
    with contextlib.suppress(AttributeError): logging.getLogger("web").info(PASSWORD, extra={"token": PASSWORD})
def child():
    work(); logging.getLogger("db").info("row")
    with logbraid.context(key=PASSWORD): os.kill(os.getpid(), 9)
file = logging.FileHandler("own.log"); file.filters += [needs_user, mask, mask_field]
handlers = [Database()]
(handlers.append if sys.argv[1] == "true" else logging.root.addHandler)(file)
with logbraid.setup_logging("INFO", dir="logs", handlers=handlers):
    work()
    process = multiprocessing.get_context("fork").Process(target=child); process.start(); process.join()
`)
			command := append(j.mainWith("sys"), strconv.FormatBool(seed%4 >= 2))
			if seed%2 == 0 {
				command = j.underRun(command...)
			}
			p := j.program(command...)
			p.WaitOK()
			log := j.read("logs/app.jsonl")
			if strings.Contains(j.textBelow("logs")+j.read("own.log")+p.Output(), start) {
				t.Errorf("the password %q is in clear: %v\n%s%s", password, log, j.read("own.log"), p.Output())
			}
			for _, text := range []string{"argument ***", `"error":"ConnectionError: refused ***"`, `"msg":"refused ***"`, "record withheld"} {
				if got := strings.Count(log, text); got != 2 {
					t.Errorf("got %d records with %s, want 2: %v", got, text, log)
				}
			}
			j.equal("the death has the masked field", strings.Contains(log, `"key":"***"`), true)
			j.equal("a report quotes the filter's exception", strings.Contains(p.Stderr(), "no attribute"), false)
			for _, text := range []string{"logbraid: the filter needs_user has raised", "has raised ConnectionError: refused ***"} {
				j.equal("reports with "+text, strings.Count(p.Stderr(), text), 1)
			}
		})
	}
}

// The exceptions are real: they end a thread, a forked and a spawned child, and at last leave the with block.
func TestPythonMasksUncaughtExceptions(t *testing.T) {
	t.Parallel()
	for _, place := range []string{"handlers=", "logger", "handler"} {
		t.Run(place, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", `
import logbraid, logging, multiprocessing, sys, threading

def mask(record):
    logging.Formatter().format(record)
    record.exc_text = record.exc_text and record.exc_text.replace("s3cret", "***")
    return True

def fail():
    raise OSError("403 for key=s3cret")

def fail_elsewhere():
    workers = [multiprocessing.get_context(method).Process(target=fail) for method in ("fork", "spawn")]
    # Python 3.7 has no hook for a thread's exception, so there a third child raises it instead.
    workers.append((threading.Thread if hasattr(threading, "excepthook") else multiprocessing.Process)(target=fail))
    for worker in workers:
        worker.start()
        worker.join()

if __name__ == "__main__":
    app, console = logging.getLogger("app"), logging.StreamHandler()
    (app if sys.argv[1] == "logger" else console).addFilter(mask)
    if sys.argv[1] == "handler":
        app.addHandler(console)
    handlers = [console] if sys.argv[1] == "handlers=" else []
    logbraid.setup_logging(dir="logs", handlers=handlers).listener.stop()
    fail_elsewhere()
    with logbraid.setup_logging(dir="logs", handlers=handlers):
        fail()
`)
			j.equal("exit code", j.program(append(j.mainWith("sys"), place)...).Wait(), 1)
			uncaught := j.log().with("uncaught exception")
			j.equal("uncaught exceptions", len(uncaught), 4)
			for _, r := range uncaught {
				j.equal("masked: "+r.String(), r.has(`"error":"OSError: 403 for key=***"`), true)
			}
			j.equal("the key is in the log", strings.Contains(j.read("logs/app.jsonl")+j.read("logs/app.log"), "s3cret"), false)
		})
	}
}

// Under a wrapper the printed traceback is the record, unless a mask changes it.
func TestWrappedPythonMasksUncaughtExceptions(t *testing.T) {
	t.Parallel()
	const program = `
import io, logbraid, logging, multiprocessing, os, sys, threading, traceback
how = sys.argv[1]

def mask(record):
    logging.Formatter().format(record)
    record.exc_text = record.exc_text and record.exc_text.replace("s3cret", "***")
    return True

def fail(place):
    raise OSError("403 in %s for key=%s" % (place, "public" if how == "no secret" else "s3" + "cret"))

def fail_in_task(place):
    with logbraid.context(trial=17): fail(place)

def print_and_quit(*info):
    traceback.print_exception(*info)
    os._exit(1)

if __name__ == "__main__":
    if how == "own hook": sys.excepthook = print_and_quit
    if how == "own stderr": sys.stderr = io.TextIOWrapper(sys.stderr.buffer, line_buffering=True)
    logbraid.setup_logging()
    assert how == "own hook" or sys.excepthook is sys.__excepthook__
    logging.getLogger("app").addFilter(mask)
    kinds = {method: multiprocessing.get_context(method).Process for method in ("fork", "spawn")}
    kinds["thread"] = threading.Thread if hasattr(threading, "excepthook") else kinds["fork"]
    for place, kind in kinds.items():
        worker = kind(target=fail_in_task if how == "tasks" else fail, args=(place,))
        worker.start()
        worker.join()
    (fail_in_task if how == "tasks" else fail)("main")
`
	for _, how := range []string{"plain", "tasks", "own hook", "own stderr", "no secret", "master", "no start-up hook"} {
		t.Run(how, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", program)
			command := append(j.mainWith("sys"), how)
			args := j.underRun(command...)
			switch how {
			case "master":
				args = j.embedded(append([]string{"--tee", "--"}, command...)...)
			case "no start-up hook":
				args = j.logbraid(append([]string{"run", "--no-python-hook", "--"}, command...)...)
			}
			p := j.program(args...)
			j.equal("exit code", p.Wait(), 1)
			printed, stored := "s3cret", "***"
			if how == "no secret" {
				printed, stored = "public", "public"
			}
			for _, place := range []string{"fork", "spawn", "thread", "main"} {
				text := "OSError: 403 in " + place + " for key="
				found := slices.DeleteFunc(j.log(), func(r record) bool { return !r.has(text) })
				if len(found) != 1 || !found[0].has(text+stored) || found[0].has(`"trial":17`) != (how == "tasks") {
					t.Fatalf("%s: got %v, want one record with %q, and with its task if it has one", place, found, stored)
				}
				j.equal("the print is the record", found[0].has(`"logger":"stderr"`), how == "no secret")
				j.equal("prints of "+place, strings.Count(p.Stderr(), text+printed+"\n"), 1)
			}
			j.equal("the key is in the log", strings.Contains(j.read("logs/app.jsonl"), "s3cret"), false)
		})
	}
}

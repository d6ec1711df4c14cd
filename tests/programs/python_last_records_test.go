//go:build integration && unix

package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// scriptAloneAndWrapped runs a test with the command that starts main.py, without a wrapper and under "logbraid run".
func scriptAloneAndWrapped(t *testing.T, test func(j *job, command []string, wrapped bool)) {
	t.Parallel()
	t.Run("alone", func(t *testing.T) {
		j := newScript(t)
		test(j, []string{j.python("sys"), "main.py"}, false)
	})
	t.Run("wrapped", func(t *testing.T) {
		long.Costly(t)
		j := newScript(t)
		test(j, j.logbraid("run", "--", j.python("sys"), "main.py"), true)
	})
}

// The handler imitates absl's, which aborts in emit once it has printed a fatal record.
func TestRecordOfAbortingHandlerIsLogged(t *testing.T) {
	scriptAloneAndWrapped(t, func(j *job, command []string, _ bool) {
		j.write("main.py", crashPrelude+`
import logging
class Aborting(logging.StreamHandler):
    def emit(self, record):
        super().emit(record)
        if record.levelno >= logging.FATAL: os.abort()
def mask(record):
    record.msg = record.msg.replace("s3cret", "***")
    return True
handler = Aborting()
handler.addFilter(mask)
logging.root.addHandler(handler)
def train(trial):
    logging.info("restoring")
    with context(trial=trial): logging.fatal("s3cret is corrupt")
child(lambda: train(1))
train(2)
`)
		p := j.program(command...)
		j.equal("exit code", p.Wait(), -1)
		j.equal(p.Stderr(), strings.Count(p.Stderr(), "*** is corrupt\n"), 2)
		harness.Until(j.T, "the script's death", func() bool { return strings.Count(j.read("logs/app.jsonl"), `"signal":"SIGABRT"`) >= 2 })
		j.equal("earlier records", len(j.log().with("restoring")), 2)
		fatal := j.log().with("is corrupt")
		j.equal("fatal records", fatal.messages(), "*** is corrupt|*** is corrupt")
		for i, r := range fatal {
			j.equal(r.String(), r.Level == "fatal" && r.has(fmt.Sprintf(`"trial":%d`, i+1)), true)
		}
	})
}

// Each hook fails in a process of its own: one that os.fork has made calls the hook, and one of multiprocessing does not.
func TestUncaughtExceptionIsLoggedOnceWithLaterHook(t *testing.T) {
	scriptAloneAndWrapped(t, func(j *job, command []string, wrapped bool) {
		j.write("main.py", crashPrelude+`
import logging, traceback
earlier = sys.excepthook
apart = logging.getLogger("apart")
apart.propagate = False
apart.addHandler(logging.FileHandler("apart.log"))
def prints(*error): traceback.print_exception(*error)
def chains(*error): earlier(*error)
def exits(*error): prints(*error); sys.exit(3)
def logs(*error): logging.critical("crashed", exc_info=error); logging.error("other", exc_info=KeyError())
def logs_and_chains(*error): logs(*error); chains(*error)
def logs_apart_and_chains(*error): apart.critical("crashed", exc_info=error); chains(*error)
def fail(name): raise ValueError("from " + name + ".")
for name in sys.argv[1:]:
    if not os.fork():
        sys.excepthook = globals()[name]
        fail(name)
    os.wait()
sys.excepthook = prints
child(lambda: fail("child"))
fail("main")
`)
		hooks := []string{"prints", "chains", "exits", "logs", "logs_apart_and_chains"}
		if !wrapped { // a wrapper logs what is printed besides
			hooks = append(hooks, "logs_and_chains")
		}
		j.equal("exit code", j.program(append(command, hooks...)...).Wait(), 1)
		for _, name := range append(hooks, "child", "main") {
			found := slices.DeleteFunc(j.log(), func(r record) bool { return !r.has("ValueError: from " + name + ".") })
			j.equal(fmt.Sprint(name, found), len(found) == 1 && strings.Contains(found[0].Stack, "in fail"), true)
		}
	})
}

func TestLaterHookThatReportsInItsOwnWayGetsNoSecondRecord(t *testing.T) {
	j := newScript(t)
	j.write("main.py", crashPrelude+`
import logging
def as_text(kind, error, trace): logging.critical("text: %s", error)
def to_handler(*error): logbraid.Handler().handle(logging.makeLogRecord({"msg": "handler", "levelno": 50, "exc_info": error}))
def says_bye(*error): logging.info("bye")
for hook, error in (as_text, ValueError("lost")), (to_handler, ValueError()), (says_bye, KeyboardInterrupt()), (says_bye, KeyError()):
    if not os.fork():
        sys.excepthook = hook
        if isinstance(error, KeyError): logging.error("earlier")
        raise error
    os.wait()
`)
	j.program(j.python("sys"), "main.py").WaitOK()
	own := slices.DeleteFunc(j.log(), func(r record) bool { return r.has("child process") })
	j.equal("messages", own.messages(), "text: lost|handler|bye|earlier|bye|uncaught exception")
}

// A prompt, pytest and tkinter set sys.last_value too, and go on.
func TestSurvivedExceptionIsNotLoggedAtExit(t *testing.T) {
	j := newScript(t)
	j.script(crashPrelude + `
import logging
sys.excepthook = print
def callback():
    try: 1 / 0
    except ZeroDivisionError: sys.last_type, sys.last_value, sys.last_traceback = sys.exc_info()
callback()
logging.info("script")
`)
	j.write("typed", "import logbraid, sys\nlogbraid.setup_logging(dir='logs')\nsys.excepthook = print\n1 / 0\nlogbraid.info('prompt')\n")
	j.withEnv("HOME="+j.dir).program("sh", "-c", `"$0" -i <typed`, j.python("sys")).WaitOK() // it saves its history there
	j.equal("messages", j.log().messages(), "script|prompt")
}

// Python stops daemon threads after the exit handlers, and only then runs the destructors of globals.
func TestDestructorLogsWhileStoppedThreadHoldsLocks(t *testing.T) {
	scriptAloneAndWrapped(t, func(j *job, command []string, wrapped bool) {
		// A module of its own, since the thread keeps its function's globals alive.
		j.write("holder.py", `
import atexit, sys, threading
def hold():
    go.wait()
    from logbraid._tasks import _exception_fields, _state
    from logbraid._transport import _pipe
    hook = sys.modules.get("_logbraid_calls")
    for lock in [_pipe._lock._lock, _state._lock, _exception_fields._lock] + ([hook._lock] if hook else []):
        lock.acquire()
    taken.set()
    threading.Event().wait()
go, taken = threading.Event(), threading.Event()
threading.Thread(target=hold, daemon=True).start()
atexit.register(lambda: go.set() or taken.wait())  # before logbraid's, so that it runs last
`)
		j.write("main.py", `
import holder
import logbraid, logging
logbraid.setup_logging(dir="logs")
class Client:
    def __del__(self):
        try:
            with logbraid.context(client=7):
                logging.info("closing")
                raise KeyError
        except KeyError:
            logging.StreamHandler().emit(logging.makeLogRecord({"msg": "two\nlines"}))
client = Client()
`)
		p := j.program(command...)
		p.WaitOK()
		want := "closing"
		if wrapped {
			want += "|two\nlines"
		}
		j.equal(p.Output(), j.log().messages(), want)
	})
}

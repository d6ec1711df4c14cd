//go:build integration && unix

package programs

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// Each program prints whom its handlers take for the caller.
func TestHandlersSeeTrueCaller(t *testing.T) {
	t.Parallel()
	for library, program := range map[string]string{
		"warnings": `
def callers():
    by_file = by_name = sys._getframe(2)
    while by_file.f_code.co_filename == logging.__file__: by_file = by_file.f_back
    while by_name.f_globals["__name__"] == "logging": by_name = by_name.f_back
    return by_file.f_code.co_name + " " + by_name.f_code.co_name
class Bridge(logging.Handler):
    def emit(self, record):
        print("handler", callers(), sys._getframe(6).f_code.co_name, record.funcName, repr(record.stack_info))
        if sys.version_info >= (3, 11): print("stacklevel", logging.root.findCaller(True, 2))
class Layout(logging.Formatter):
    logbraid_masks = False
    def format(self, record): return "formatter " + callers()
def note(record): print("filter", callers(), sys._getframe(7).f_code.co_name); return True
console = logging.StreamHandler(sys.stdout); console.setFormatter(Layout()); console.addFilter(note)
logging.basicConfig(handlers=[Bridge(), console], level="INFO")
def charge(): logging.getLogger("pay").info("charged", stack_info=True)
`,
		"loguru": `
from loguru import logger
class Bridge(logging.Handler):
    def emit(self, record):
        depth = 1
        while sys._getframe(depth).f_code.co_filename == logging.__file__: depth += 1
        logger.opt(depth=depth).log(record.levelname, record.getMessage())
logger.remove(); logger.add(sys.stdout, format="{name}:{function}:{line} {message}", filter={"chatty": "ERROR"})
logging.basicConfig(handlers=[Bridge()], level="INFO")
def charge():
    logging.info("paid")
    exec("import logging; logging.info('silenced')", {"__name__": "chatty"})
`,
		"structlog": `
import structlog
from structlog.processors import CallsiteParameter as Site, CallsiteParameterAdder, JSONRenderer
from structlog.stdlib import LoggerFactory, ProcessorFormatter as Layout
site = CallsiteParameterAdder([Site.FILENAME, Site.FUNC_NAME])
structlog.configure(processors=[Layout.wrap_for_formatter], logger_factory=LoggerFactory())
logging.basicConfig(stream=sys.stdout, level="INFO")
logging.root.handlers[0].setFormatter(Layout(processors=[site, Layout.remove_processors_meta, JSONRenderer()]))
def charge():
    structlog.get_logger().warning("declined")
    print(structlog.wrap_logger(structlog.ReturnLogger(), [site]).info("as the last processor"))
`,
	} {
		t.Run(library, func(t *testing.T) {
			if library != "warnings" {
				long.Costly(t)
			}
			j := newScript(t)
			j.write("main.py", "import logging, sys"+program+`
if sys.argv[1:]: import logbraid; logbraid.setup_logging(dir="logs", capture=sys.argv[1:])
charge()
`)
			alone, with := j.mainWith(library), append(j.mainWith(library), library)
			want := j.console(alone, false)
			j.equal(want+" names the caller", strings.Contains(want, "charge"), true)
			j.equal("with the module", j.console(with, false), want)
			j.equal("under run", j.console(j.underRun(alone...), false), want)
			j.equal("with both", j.console(j.underRun(with...), false), want)
		})
	}
}

func TestDisabledLoguruCallStaysDisabled(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", `
import copy, logbraid, logging, pickle
from loguru import logger
def runs(text, module="shop", logger=logger):
    ran = []
    exec("debug('{}', value)", dict(__name__=module, debug=logger.opt(lazy=True).debug, value=lambda: ran.append(1) or text))
    return bool(ran)
logger.remove()
logbraid.setup_logging(dir="logs", capture=["loguru"])
for other in copy.deepcopy(logger), pickle.loads(pickle.dumps(logger)):
    assert not runs("copy", logger=other)
    other.add(len, level="DEBUG"); assert runs("copy's sink", logger=other)
logger.info("no sink")
logger.add(len, level="INFO")
logger.debug("request {'sku': 1}", user=3)
assert not runs("disabled") and runs("environment", "etl")
logging.getLogger("db").setLevel("DEBUG"); assert runs("module", "db.pool") and not runs("another module")
exec("helper()", dict(__name__="db", helper=lambda: logger.opt(depth=1).debug("depth")))
logging.root.setLevel("DEBUG"); assert runs("root")
logging.root.setLevel("INFO"); assert not runs("raised again")
logger.add(len, level="DEBUG"); assert runs("own sink")
`)
	j.env = append(j.env, "LOGBRAID_LEVELS=etl=debug")
	j.console(j.mainWith("loguru"), false)
	j.equal("log", j.log().messages(), "no sink|environment|module|depth|root")
}

func TestHandlerAlsoPassedToSetupGetsRecordsOnce(t *testing.T) {
	j := newScript(t)
	j.script(`
import logbraid, logging, multiprocessing
class Own(logging.FileHandler):
    def format(self, record): return record.msg + " by " + multiprocessing.current_process().name
def mark(record): record.msg += "!"; return True
own = Own("own.log"); own.addFilter(mark)
logging.basicConfig(level="INFO", format="%(levelname)s", handlers=[own, logging.FileHandler("other.log")])
if __name__ == "__main__":
    with logbraid.setup_logging(dir="logs", handlers=[own]):
        logging.info("call")
        for method in "fork", "spawn":
            child = multiprocessing.get_context(method).Process(target=logging.info, args=["call"]); child.start(); child.join()
    logging.info("call")
`)
	j.equal("own file", j.read("own.log"), strings.Repeat("call! by MainProcess\n", 4))
	j.equal("a handler that was not passed", j.read("other.log"), strings.Repeat("INFO\n", 4))
	j.equal("log", j.log().messages(), "call!|call!|call!|call!")
}

// multiprocessing-logging wraps each handler of the root logger, and sends the records through a queue.
func TestMultiprocessingLoggingWrapperLogsOnce(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, logging, pickle
class Forwarder(logging.Handler):
    def __init__(self, inner): super().__init__(); self.inner = inner
    def emit(self, record): self.waiting = pickle.dumps(record)
logbraid.setup_logging(dir="logs")
outer, = logging.root.handlers = [Forwarder(each) for each in logging.root.handlers]
for method in "emit", "handle":
    logging.getLogger("etl").warning(method)
    getattr(outer.inner, method)(pickle.loads(outer.waiting))
`)
	j.equal("log", j.log().messages(), "emit|handle")
	j.equal("console", p.Stderr(), "emit\nhandle\n")
}

func TestEarlierMonkeyPatchOfHandleStillRuns(t *testing.T) {
	j := newScript(t)
	j.write("main.py", `
import logbraid, logging
plain, seen = logging.Handler.handle, []
logging.Handler.handle = lambda self, record: seen.append(record) or plain(self, record)
logging.basicConfig()
logbraid.setup_logging(dir="logs")
logging.warning("one"); logging.warning("two\nlines")
assert len(seen) == 2
`)
	j.equal("console", j.console(j.underRun(j.mainWith("sys")...), false), "\nstderr:\nWARNING:root:one\nWARNING:root:two\nlines\n")
	j.equal("log", j.log().messages(), "one|two\nlines")
}

func TestPythonReportsUnloggedCalls(t *testing.T) {
	t.Parallel()
	const setUp, block = "cfg = logbraid.setup_logging(dir='logs')\n", "for n in 1, 2:\n  with logbraid.context(trial=n): pass"
	const apart = "log = logging.getLogger('search'); log.propagate = False\n" +
		"log.addHandler(logging.handlers.QueueHandler(q)); log.error('a'); log.error('b')"
	for name, c := range map[string]struct {
		program, hint string
		wrapped       bool
	}{
		"queue":              {setUp + "q = queue.Queue()\n" + apart, "propagate = True", false},
		"level":              {"logging.root.setLevel('DEBUG')\n" + setUp, "to keep DEBUG", false},
		"no setup_logging":   {block, "call logbraid.setup_logging()", true},
		"nothing is omitted": {"logging.root.setLevel('INFO')\n" + setUp + "q = cfg.queue\n" + apart + "\n" + block, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", "import logbraid, logging.handlers, queue\n"+c.program)
			command := j.mainWith("sys")
			if c.wrapped {
				command = j.underRun(command...)
			}
			j.console(command, false)
			log := j.log()
			if c.hint == "" {
				j.equal("log", log.messages(), "a|b")
				return
			}
			j.equal(log.messages(), len(log) == 1 && log[0].has(c.hint) && log[0].has(`"level":"warn"`), true)
		})
	}
}

// The module cuts a text at 4 MiB, unless MAX_RECORD is larger.
func TestHugeExceptionIsStoredAsIfItWereSentWhole(t *testing.T) {
	j := newScript(t)
	j.script(`
import logbraid, logging, sys
from logbraid._records import _encode
logbraid.setup_logging(dir="logs")
text = 'é"\n' * 1_500_000
error = RuntimeError("no answer")
error.__cause__ = OSError(text)
for _encode.size_limit in _encode.size_limit, sys.maxsize:
    logging.error("failed: %s", text, exc_info=error)
`)
	var lengths []int
	for _, r := range j.log().with("failed: ") {
		var stored struct {
			Error          string
			OriginalLength int `json:"original_length"`
		}
		j.equal("decoding", json.Unmarshal(r.line, &stored), nil)
		j.equal("error", stored.Error, "RuntimeError: no answer")
		lengths = append(lengths, stored.OriginalLength)
	}
	if len(lengths) != 2 || lengths[0] != lengths[1] || lengths[0] < 18_000_000 {
		t.Errorf("got the original lengths %v, want that of the whole record twice", lengths)
	}
}

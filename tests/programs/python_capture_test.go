//go:build integration && unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// captureMain calls work in the main process and in a child of each start method, with capture unless it runs alone.
const captureMain = `
if __name__ == "__main__":
    import logbraid, multiprocessing, sys
    if sys.argv[1:]: logbraid.setup_logging(dir="logs", capture=sys.argv[1:])
    work()
    for method in "fork", "spawn":
        child = multiprocessing.get_context(method).Process(target=work); child.start(); child.join()
`

func TestPythonCapturesThirdPartyLoggers(t *testing.T) {
	t.Parallel()
	for library, c := range map[string]struct {
		program string
		records [][]string // what each record of one process has
	}{
		"loguru": {`
import sys
from loguru import logger
def work():
    logger.remove(); logger.add(sys.stderr, format="{level} {message}", backtrace=False, diagnose=False)
    logger.debug("below the level")
    with logger.contextualize(trial=3):
        logger.bind(name="n").success("placed {order}", order=7)
        with logger.catch(message="failed"): 1 / 0
`, [][]string{
			{`"level":"info"`, `main__","msg":"placed 7"`, `"trial":3,"fields.name":"n","order":7`},
			{`"level":"error"`, `"msg":"failed"`, `"trial":3`, `"error_type":"ZeroDivisionError"`, `in work`},
		}},
		"structlog": {`
import structlog
def mask(logger, method, event): return dict(event, key="***")
early = structlog.wrap_logger(None, [mask, structlog.processors.KeyValueRenderer()]).bind(part="early")
def work():
    structlog.configure([structlog.processors.add_log_level, structlog.processors.format_exc_info,
                         structlog.processors.JSONRenderer()], logger_factory=structlog.WriteLoggerFactory())
    early.warning("placed", key="s3cret")
    try: 1 / 0
    except Exception:
        early.error("failed", exc_info=True)
        structlog.get_logger().bind(trial=3).error("failed again", exc_info=True)
`, [][]string{
			{`"level":"warn","logger":"structlog","msg":"placed","part":"early","key":"***"`},
			{`"msg":"failed"`, `"error_type":"ZeroDivisionError"`, `in work`},
			{`"level":"error"`, `"msg":"failed again","trial":3`, `"stack":"Traceback`},
		}},
		"warnings": {`
import warnings
warnings.simplefilter("always", UserWarning)
def work():
    warnings.warn("slow\npath")
    with warnings.catch_warnings(record=True) as caught: warnings.warn("expected")
    assert len(caught) == 1
`, [][]string{
			{`"level":"warn","logger":"py.warnings","msg":"UserWarning: slow\npath","category":"UserWarning"`, `main.py","line":5`},
		}},
	} {
		for _, how := range []string{"dir", "run"} {
			t.Run(library+" "+how, func(t *testing.T) {
				if library != "warnings" {
					long.Costly(t)
				}
				j := newScript(t)
				j.write("main.py", c.program+captureMain)
				alone := j.mainWith(library)
				with := append(alone, library)
				if how == "run" {
					with = j.underRun(with...)
				}
				j.equal("console", j.console(with, false), j.console(alone, false))
				log := j.log()
				j.equal(log.messages(), len(log), 3*len(c.records))
				byProcess := map[int]int{}
				for _, r := range log {
					for _, want := range c.records[byProcess[r.PID]] {
						j.equal(r.String()+" has "+want, r.has(want), true)
					}
					byProcess[r.PID]++
				}
			})
		}
	}
}

// Programs pass one library's calls to another. Each call is still one record.
func TestCaptureWithBridgesLogsOnce(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", `
import logbraid, logging, structlog, warnings
from loguru import logger
class Intercept(logging.Handler):
    def emit(self, record): logger.log(record.levelname, record.getMessage())
class Propagate(logging.Handler):
    def emit(self, record): logging.getLogger(record.name).handle(record)
def mask(record): record.msg, record.args = record.getMessage().replace("s3cret", "3"), None; return True
logging.captureWarnings(True); warnings.formatwarning = lambda message, *_: str(message)
logbraid.setup_logging(dir="logs", capture=["loguru", "structlog", "warnings"])
warnings.warn("1")
logger.remove()
logging.getLogger("intercepted").addHandler(Intercept()); logging.getLogger("intercepted").info("2")
logger.add(Propagate()); logger.add(logbraid.Handler())
logging.getLogger(__name__).addFilter(mask); logger.info("s3cret")
structlog.wrap_logger(logging.getLogger("s"), [lambda _, __, event: event["event"]]).info("4")
structlog.wrap_logger(logger, [lambda _, __, event: event["event"]]).info("5")
logger.add(lambda _: None, filter=lambda record: record.update(message="6")); logger.info("hidden")
`)
	j.program(j.mainWith("loguru", "structlog")...).WaitOK()
	j.equal("log", j.log().messages(), "1|2|3|4|5|6")
}

func TestPythonReportsUncapturedLibraries(t *testing.T) {
	long.Costly(t)
	for program, want := range map[string]string{
		`import loguru, os; setup_logging(dir="logs"); setup_logging(); os._exit(0)`: "loguru is not captured",
		`setup_logging(dir="logs"); import loguru, structlog`:                        "loguru is not captured|structlog is not captured",
		`import loguru; setup_logging(dir="logs", capture=[])`:                       "",
	} {
		t.Run(want, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", "from logbraid import setup_logging; "+program)
			j.equal("console", j.console(j.mainWith("loguru", "structlog"), false), "\nstderr:\n")
			harness.Until(t, "the end of the job", func() bool { return len(j.masters()) == 0 })
			j.equal("notices", j.log().notices().messages(), want)
		})
	}
}

func TestProcessorFormatterKeepsTraceback(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", `
import logbraid, logging, structlog
logbraid.setup_logging(dir="logs")
structlog.configure([structlog.stdlib.ProcessorFormatter.wrap_for_formatter], structlog.stdlib.BoundLogger,
                    logger_factory=structlog.stdlib.LoggerFactory())
logging.root.addHandler(logging.StreamHandler())
renderer = structlog.dev.ConsoleRenderer(colors=False, exception_formatter=structlog.dev.plain_traceback)  # not rich's
logging.root.handlers[1].setFormatter(structlog.stdlib.ProcessorFormatter(renderer))
try: 1 / 0
except Exception as error:
    structlog.get_logger().exception("failed"); caught = error
structlog.get_logger().error("later", exc_info=caught)
`)
	failed, _, _ := strings.Cut(j.console(j.mainWith("structlog"), false), "later")
	j.equal(failed, strings.Count(failed, "ZeroDivisionError"), 1)
	j.equal("records", len(j.log()), 2)
	for _, r := range j.log() {
		j.equal(r.String(), r.Error == "ZeroDivisionError: division by zero" && r.has(`"event":"`) && r.has("Traceback"), true)
	}
}

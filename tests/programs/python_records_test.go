//go:build unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/long"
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

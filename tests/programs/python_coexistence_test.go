//go:build integration && unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// mainWith returns the command line that runs main.py on a Python with these modules.
func (j *job) mainWith(modules ...string) []string {
	for _, module := range modules {
		if j.python(module) != j.python(modules[0]) {
			j.Skip("no one python3 has " + strings.Join(modules, " and "))
		}
	}
	return []string{j.python(modules[0]), "main.py"}
}

func (j *job) underRun(command ...string) []string {
	return append([]string{harness.Program(j.T, "logbraid"), "run", "--quiet", "--"}, command...)
}

// notices returns the module's own records.
func (all records) notices() (found records) {
	for _, r := range all {
		if r.Logger == "logbraid" {
			found = append(found, r)
		}
	}
	return found
}

func TestPythonHasHandlersIgnoresOurHandler(t *testing.T) {
	j := newScript(t)
	j.script(`
import logbraid, logging
logbraid.setup_logging(dir="logs")
for _ in range(2):
    trades = logging.getLogger("trades")
    if not trades.hasHandlers(): trades.addHandler(logging.FileHandler("trades.log"))
trades.info("filled")
assert len(logging.root.handlers) == 1 and not logging.root.hasHandlers() and trades.getChild("a").hasHandlers()
`)
	j.equal("own file", j.read("trades.log"), "filled\n")
	j.equal("log", j.log().messages(), "filled")
	j.script(`import logbraid, logging; logbraid.setup_logging(); assert logging.root.hasHandlers()`) // it is the console
}

func TestPythonWarnsOnceWhenLevelHidesInfo(t *testing.T) {
	t.Parallel()
	const program = `
import logbraid, logging, multiprocessing
def work(): logging.getLogger("orders").info("placed")
if __name__ == "__main__":
    logging.basicConfig()
`
	const setUp, child = `logbraid.setup_logging(dir="logs"); `, `p = multiprocessing.get_context("spawn").Process(target=work); p.start(); p.join(); `
	for name, c := range map[string]struct {
		steps   string
		notices int
	}{
		"once for the job": {setUp + "work(); work(); " + child, 1},
		"in a child":       {setUp + child, 1},
		"level was given":  {`logbraid.setup_logging("WARNING", dir="logs"); logbraid.setup_logging(); work()`, 0},
		"raised later":     {`logbraid.setup_logging("INFO", dir="logs"); logging.root.setLevel(40); work()`, 1},
		"another cause": {setUp + `logging.debug("x"); logging.getLogger("orders").setLevel(30); work(); logging.disable(20); ` +
			`logging.info("x")`, 0},
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			j.equal("console", j.script(program+"    "+c.steps).Stderr(), "")
			log := j.log()
			j.equal(log.messages(), len(log) == c.notices && len(log.notices()) == c.notices, true)
			for _, r := range log {
				j.equal(r.String(), r.has(`"of_logger":"orders"`) && r.has("set no higher level"), true)
				j.equal("advises a level", r.has(`pass level=\"INFO\"`), !strings.Contains(c.steps, `"INFO"`))
			}
		})
	}
}

func TestPythonLoggingInsidePytest(t *testing.T) {
	long.Costly(t)
	for _, level := range []string{"WARNING", "DEBUG", ""} {
		t.Run("log-level="+level, func(t *testing.T) {
			j := newScript(t)
			j.write("test_it.py", `
import logbraid, logging, pytest
@pytest.mark.parametrize("turn", [1, 2])
def test_logs(turn, tmp_path, caplog):
    debugging = logging.root.level == logging.DEBUG
    with logbraid.setup_logging(dir=tmp_path):
        logging.getLogger("w").debug("detail"); logging.getLogger("w").info("hello")
    logged = [r["msg"] for r in logbraid.read(tmp_path, filter="logger=w")]
    assert logged == ["detail"] * debugging + ["hello"] and ("detail" in caplog.messages) == debugging
`)
			j.env = append(j.env, "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1")
			j.program(j.python("pytest"), "-m", "pytest", "-q", "-o", "log_level="+level).WaitOK()
		})
	}
}

// Since Python 3.13, dictConfig checks a queue's methods. Early versions of 3.12 take only a queue.Queue.
func TestDictConfigAcceptsTheQueue(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, logging.config, sys
queue = logbraid.setup_logging(dir="logs").queue
handler = {"class": "logging.handlers.QueueHandler", "queue": queue}
if sys.version_info[:2] != (3, 12):
    logging.config.dictConfig({"version": 1, "handlers": {"queue": handler}, "root": {"handlers": ["queue"]}})
logging.info("queued")
try: queue.get()
except RuntimeError as error: print(error)
`)
	j.equal("messages", j.log().messages(), "queued")
	j.equal(p.Stdout(), strings.HasPrefix(p.Stdout(), "no record passes through"), true)
}

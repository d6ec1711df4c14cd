package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestSignalHandlersThreadsAndForksLogWithoutDeadlock(t *testing.T) {
	t.Parallel()
	for name, wrapper := range map[string][]string{
		"alone":   nil,
		"wrapped": {"run", "--"},
		"no hook": {"run", "--no-python-hook", "--"},
	} {
		for seed := range long.Or(2, 20) {
			t.Run(fmt.Sprint(name, " seed ", seed), func(t *testing.T) {
				j := newScript(t)
				var command []string
				if wrapper != nil {
					command = append([]string{harness.Program(t, "logbraid")}, wrapper...)
				}
				command = append(command, j.python("sys"), j.source("testdata/signal_stress.py"), fmt.Sprint(seed), long.Or("30", "200"))
				j.program(command...).WaitOK()
				calls, missing := j.ledger("call")
				j.equal("any calls", calls > 0, true)
				j.equal("missing calls", strings.Join(missing, " "), "")
			})
		}
	}
}

// The start-up hook has one lock for all handlers. The profile function stands in for a signal that arrives while it is held.
func TestSignalHandlerLogsWhileHookSendsLines(t *testing.T) {
	j := newJob(t)
	j.write("main.py", `
import logging, sys, threading
first, second = logging.getLogger("first"), logging.getLogger("second")
first.addHandler(logging.StreamHandler(sys.stdout)); second.addHandler(logging.StreamHandler())
in_handler = threading.Event()
class Text:
    def __str__(self):
        in_handler.set()
        return "from the\nthread"
def interrupt(frame, event, _):
    if event == "call" and frame.f_code.co_name == "send":
        sys.setprofile(None)
        threading.Thread(target=second.warning, args=(Text(),)).start()
        in_handler.wait()
        second.warning("signal")
sys.setprofile(interrupt)
first.warning("from\nmain")
`)
	log := j.run("--", j.python("sys"), "main.py")
	for _, text := range []string{"thread", "signal", "main"} {
		j.equal(fmt.Sprint(text, " in ", log), strings.Contains(fmt.Sprint(log), text), true)
	}
}

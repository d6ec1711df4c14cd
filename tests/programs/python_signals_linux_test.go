//go:build integration

package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestSignalHandlersThreadsAndForksLogWithoutDeadlock(t *testing.T) {
	long.Costly(t)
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

// The start-up hook has one lock for all handlers. The profile function simulates a signal that arrives while it is held.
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

func TestRaisedSignalIsAnOrderlyEnd(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const raise, kill = "signal.raise_signal(TERM); ", "os.kill(os.getpid(), signal.SIGKILL)"
	for name, test := range map[string]struct{ steps, exit, ending string }{
		"TERM":             {raise, "terminated", "killed (SIGTERM)"},
		"HUP":              {"signal.raise_signal(signal.SIGHUP)", "hangup", "killed (SIGHUP)"},
		"KILL":             {"signal.raise_signal(signal.SIGKILL)", "killed", "died"},
		"sent":             {"os.kill(os.getpid(), TERM)", "terminated", "died"},
		"handled":          {"signal.signal(TERM, lambda *_: " + kill + "); " + raise, "killed", "died"},
		"handled natively": {"faulthandler.register(TERM); " + raise + kill, "killed", "died"},
		"ignored":          {"signal.signal(TERM, signal.SIG_IGN); " + raise + kill, "killed", "died"},
		"blocked":          {"signal.pthread_sigmask(signal.SIG_BLOCK, [TERM]); " + raise + kill, "killed", "died"},
		"in a child":       {"os.fork() or " + raise + "os.wait(); " + kill, "killed", "died"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", `
import faulthandler, os, signal, logbraid
TERM = signal.SIGTERM
logbraid.setup_logging(dir="logs")
assert signal.getsignal(TERM) == signal.SIG_DFL
with logbraid.context(request=7): `+test.steps)
			p := j.program(j.python("importlib.metadata"), "main.py") // which came in Python 3.8, like raise_signal
			p.Wait()
			j.equal("exit", p.ProcessState().String(), "signal: "+test.exit)
			harness.Until(t, "the master's end", func() bool { return len(j.masters()) == 0 })
			jobs := j.program(harness.Program(t, "logbraid"), "jobs")
			jobs.WaitOK()
			j.equal(test.ending+" in "+jobs.Stdout(), strings.Contains(jobs.Stdout(), test.ending), true)
			died := test.ending == "died"
			log := j.read("logs/app.jsonl")
			j.equal("an error in "+log, strings.Contains(log, `"level":"error"`), died)
			stops := j.log().with("worker ended by signal")
			j.equal("one warning with the task in "+log, len(stops) == 1 && stops[0].Level == "warn" && stops[0].has(`"request":7`), !died)
		})
	}
}

//go:build integration

package programs

import (
	"strings"
	"syscall"
	"testing"
)

// closedStdoutScript begins a script that has logged one record, and can wait until its stdout has no reader.
const closedStdoutScript = `
import logbraid, logging, os, select, signal, sys
logbraid.setup_logging(dir="logs")
log = logging.getLogger("job")
log.info("job starts")

def await_closed_stdout():
    poll = select.poll()
    poll.register(1, select.POLLERR)
    poll.poll()
`

func TestPythonKeepsLoggingAfterItsReaderExits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ sigpipe, redirect, wantLog, wantStatus string }{
		"a print raises":        {"SIG_IGN", "", "job starts|job goes on|job got EPIPE", "0"},
		"a print gets SIGPIPE":  {"SIG_DFL", "", "job starts|job goes on", "141"},
		"stderr is closed, too": {"SIG_IGN", "2>&1", "job starts|job goes on|job got EPIPE", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", closedStdoutScript+`
signal.signal(signal.SIGPIPE, getattr(signal, sys.argv[1]))
print("for head")
await_closed_stdout()
log.info("job goes on")
try:
    os.write(1, b"unread\n")
except BrokenPipeError:
    log.info("job got EPIPE")
`)
			j.env = append(j.env, "PYTHON="+j.python("sys"))
			_, stderr := j.shell(`{ logbraid run -q --strict -- "$PYTHON" main.py ` + c.sigpipe + ` ` + c.redirect +
				`; echo $? >status; } | head -n 1`)
			j.equal("log", j.log().with("job ").messages(), c.wantLog)
			j.equal("exit code", strings.TrimSpace(j.read("status")), c.wantStatus)
			j.equal("stderr", stderr, "")
		})
	}
}

// A killed relay breaks the same pipe as a reader that exits, but then no other pipe can be had.
func TestPythonReportsAKilledRelay(t *testing.T) {
	j := newScript(t)
	j.write("main.py", closedStdoutScript+`
sys.stderr = open("stderr", "w", buffering=1)
print("relay", os.environ["_LOGBRAID_RELAY"])
await_closed_stdout()
log.info("after")
`)
	p := j.program(j.underRun(j.python("sys"), "main.py")...)
	pid, _ := j.relay()
	j.equal("kill", syscall.Kill(pid, syscall.SIGKILL), nil)
	p.Wait()
	stderr := j.read("stderr")
	j.equal("notices in "+stderr, strings.Count(stderr, "its process was killed; logging to stderr"), 1)
	j.equal("records in "+stderr, strings.Count(stderr, "INFO job: after"), 1)
}

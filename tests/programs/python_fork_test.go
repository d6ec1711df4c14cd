//go:build integration && unix

package programs

import "testing"

// busyHandler leaves the thread of handlers= inside a handler that holds a lock, as a StreamHandler holds stdout's.
const busyHandler = `
import logbraid, logging, os, threading, warnings
warnings.simplefilter("ignore", DeprecationWarning)
lock, entered, proceed = threading.Lock(), threading.Event(), threading.Event()
class Slow(logging.Handler):
    def emit(self, record):
        with lock:
            entered.set(); proceed.wait()
def in_child(function):
    if not os.fork(): os._exit(function() or 0)
    return os.wait()[1]
logbraid.setup_logging(handlers=[Slow()])
in_child(lambda: logging.info("from a child"))
entered.wait()
`

func TestForkWaitsForHandlers(t *testing.T) {
	newScript(t).script(busyHandler + `
logbraid._listening._listener._FORK_TIMEOUT = 600
os.register_at_fork(before=proceed.set)
assert in_child(lock.locked) == 0, "the child has a lock that no thread will release"
`)
}

func TestForkSurvivesStuckHandler(t *testing.T) {
	j := newScript(t)
	p := j.script(busyHandler + `
logbraid._listening._listener._FORK_TIMEOUT = .01
in_child(int)
proceed.set()
`)
	j.equal("stderr", p.Stderr(), "")
}

func TestHandlerThatForks(t *testing.T) {
	newScript(t).script(`
import logbraid, logging, os, queue
logbraid._listening._listener._FORK_TIMEOUT = 600
children = queue.Queue()
class Forking(logging.Handler):
    def emit(self, record):
        children.put(os.fork() or os._exit(0))
logbraid.setup_logging(handlers=[Forking()])
if not os.fork():
    logging.info("one"); logging.info("two"); os._exit(0)
for _ in range(2): os.waitpid(children.get(), 0)
`)
}

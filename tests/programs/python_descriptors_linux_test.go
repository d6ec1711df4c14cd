//go:build integration

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// The relay has descriptors for each child's pipe, but not for each child's task file as well.
func TestTaskFilesAreRefusedBeforePipes(t *testing.T) {
	long.Full(t)
	j := newScript(t)
	j.write("main.py", `
import logbraid, logging, multiprocessing, os, resource
resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
logbraid.setup_logging(dir="logs")
open(logbraid._transport._relay.directory + "/copy-on-write", "w").close()  # as on overlayfs
(hold, release), (wait, started) = os.pipe(), os.pipe()
def trial(n):
    with logbraid.context(trial=n):
        logging.info("item"); os.close(release); os.write(started, b"."); os.read(hold, 1)
victim = multiprocessing.get_context("fork").Process(target=trial, args=(0,))
victim.start(); os.read(wait, 1)
for n in range(1, 124):
    if os.fork() == 0:
        trial(n); os._exit(0)
    os.read(wait, 1)
os.kill(victim.pid, 9); victim.join()
os.close(release)
for n in range(1, 124): assert os.wait()[1] == 0
`)
	p := j.program(j.python("sys"), "main.py")
	p.WaitOK()
	complete, report := j.isComplete()
	j.equal(report, complete, true)
	log := j.read("logs/app.jsonl")
	j.equal("jobs", len(j.jobs()), 1)
	j.equal("records", len(j.log().with("item")), 124)
	j.equal("deaths that name the victim's task", strings.Count(log, `"contexts":[{"trial":0}]`), 1)
	j.equal("stderr", p.Stderr(), "logbraid: the tasks of some processes are not watched: cannot open a file for them\n")
}

//go:build integration && unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// Each program calls setup(), checks itself with assert, and must print nothing.
var unchangedPrograms = []struct{ name, module, log, text string }{
	{"stderr that logs", "sys", "a library complains|two\nlines|meanwhile", `
class ToLogger:
    def write(self, text):
        for line in text.strip().splitlines(): logging.getLogger("stderr").error("%s", line)
        if "two" in text: log.info("meanwhile")
    def flush(self): pass
setup()
sys.stderr = ToLogger()
print("a library complains", file=sys.stderr)
log.warning("two\nlines")
`},
	{"Process that pickles itself", "sys", "helper", `
class Stage(multiprocessing.Process):
    def helper(self): log.info("helper")
    def run(self): multiprocessing.Process(target=self.helper).start()
if __name__ == "__main__":
    multiprocessing.set_start_method("spawn")
    setup()
    Stage().start()
`},
	{"eventlet", "eventlet", "green", `
import eventlet
eventlet.monkey_patch()
setup()
log.info("green")
`},
	{"pyfakefs", "pyfakefs", "parent|child", `
from pyfakefs.fake_filesystem_unittest import Patcher
logbraid = setup()
with Patcher(), logbraid.context(n=1):
    log.info("parent")
    logbraid.Setup().stop()
    if not os.fork():
        log.info("child")
        os._exit(0)
    os.wait()
`},
	{"mocks", "sys", "mocked", `
from unittest import mock
logbraid = setup()
with mock.patch("builtins.open", mock.mock_open()) as opened, mock.patch("os.write") as write, logbraid.context(n=1):
    log.info("mocked")
assert not opened.called and not write.called
`},
	{"own patch of isEnabledFor", "sys", "loud", `
import functools
setup(dir="first")
plain = logging.Logger.isEnabledFor
logging.Logger.isEnabledFor = functools.wraps(plain)(lambda self, level: self is log and plain(self, level))
setup()
logging.info("silenced")
log.info("loud")
`},
}

const unchangedPrelude = `
import logging, multiprocessing, os, signal, sys
log = logging.getLogger("job")
def setup(dir="logs", **arguments):
    import logbraid
    logbraid.setup_logging(dir=dir, **arguments)
    return logbraid
`

func TestPythonSetupDoesNotBreakPrograms(t *testing.T) {
	t.Parallel()
	for _, c := range unchangedPrograms {
		t.Run(c.name, func(t *testing.T) {
			if c.module != "sys" {
				long.Costly(t)
			}
			j := newScript(t)
			j.write("main.py", unchangedPrelude+c.text)
			p := j.program(j.mainWith(c.module)...)
			p.WaitOK()
			j.equal("console", p.Stdout()+p.Stderr(), "")
			j.equal("log", j.log().messages(), c.log)
		})
	}
}

func TestDaemonsReusedDescriptorsAreUntouched(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, then, log string
		deaths          int
	}{
		{"logs", `log.info("detached")`, "starting|detached", 0},
		{"silent", "", "starting", 0},
		{"killed", `log.info("detached"); files.clear(); os.kill(os.getpid(), 9)`, "starting|detached", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := newScript(t)
			j.masters()
			j.write("main.py", unchangedPrelude+`
with setup(handlers=[logging.NullHandler()]).context(n=1): log.info("starting")
os.closerange(3, 256)
files = [open("data", "a") for _ in range(20)]
[file.write("x") for file in files]
`+c.then)
			p := j.program(j.mainWith("sys")...)
			p.Wait()
			harness.Until(t, "the log is closed", func() bool { return len(j.masters()) == 0 })
			j.equal("console", p.Stderr(), "")
			j.equal("files", len(j.read("data")), 20)
			for message := range strings.SplitSeq(c.log, "|") {
				j.equal(message, len(j.log().with(message)), 1)
			}
			j.equal("deaths", strings.Count(j.read("logs/app.jsonl"), "job died"), c.deaths)
		})
	}
}

func TestHandlerURLsAreInNoCommandLine(t *testing.T) {
	needs.Linux(t, "/proc")
	j := newScript(t)
	j.env = append(j.env, "PYTHONPATH="+j.source("../../python")+":"+j.source("testdata/python"), "LOGBRAID_HANDLERS=file://logs/unused.log")
	p := j.script(unchangedPrelude + `
import jobs
setup(handlers=["json://logs/app.jsonl", "file://logs/s3cret a%20b.log"])
log.info("hello")
print(open(f"/proc/{jobs.master_pid()}/cmdline").read())
`)
	j.equal(p.Stdout(), strings.Contains(p.Stdout(), "s3cret"), false)
	j.equal("the URL's file", strings.Contains(j.read("logs/s3cret a b.log"), "hello"), true)
	j.equal("the variable's file", j.exists("logs/unused.log"), false)
}

func TestPythonCrashLineSkipsLogbraidFrames(t *testing.T) {
	t.Parallel()
	for method, want := range map[string]string{"fork": "SIGABRT at main.py:", "spawn": "SIGABRT at process.py:"} {
		t.Run(method, func(t *testing.T) {
			j := newScript(t)
			j.script(unchangedPrelude+`
if __name__ == "__main__":
    setup()
    multiprocessing.get_context(sys.argv[1]).Process(target=os.abort).start()
`, method)
			p := j.program(harness.Program(t, "logbraid"), "errors")
			p.Wait()
			j.equal(p.Output(), strings.Contains(p.Stdout(), want), true)
		})
	}
}

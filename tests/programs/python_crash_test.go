//go:build unix

package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/long"
)

const crashPrelude = `
import asyncio, ctypes, faulthandler, logbraid, multiprocessing, os, resource, signal, sys, threading
from logbraid import context
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
logbraid.setup_logging(dir="logs")
def child(target):
    process = multiprocessing.get_context("fork").Process(target=target)
    process.start()
    process.join()
`

func TestDeathListsOpenBlocks(t *testing.T) {
	j := newScript(t)
	j.script(crashPrelude + `
async def task(number):
    with context(trial=number):
        await asyncio.sleep(0 if number != 2 else 600)
        if number == 3: os._exit(1)
async def tasks():
    with context(study="a", pid=5, large="x" * 2000): await asyncio.gather(task(1), task(2), task(3))
def between():
    for number in range(200):
        with context(trial=number): pass
    os._exit(2)
with context(parent=True):
    child(lambda: asyncio.run(tasks()))
    child(between)
    try: raise KeyError
    except KeyError: child(lambda: None)
`)
	log := j.log()
	j.equal(fmt.Sprint(log), len(log), 2)
	j.equal(log[0].String(), log[0].has(`"exit_status":1,"study":"a","fields.pid":5,`+
		`"contexts":[{"study":"a","pid":5,"trial":2},{"study":"a","pid":5,"trial":3}]`), true)
	j.equal(log[1].String(), log[1].has(`"exit_status":2,"app"`), true)
}

func TestProgramKeepsFaulthandler(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	p := j.script(crashPrelude + `
signal.signal(signal.SIGABRT, lambda *_: os._exit(3))
child(lambda: os.kill(os.getpid(), signal.SIGABRT))
if not faulthandler.is_enabled(): faulthandler.enable()
assert faulthandler.is_enabled()
def crash():
    with context(trial=17): ctypes.string_at(0)
child(crash)
`)
	j.equal(p.Stderr(), strings.Contains(p.Stderr(), "in crash"), true)
	log := j.log()
	j.equal(fmt.Sprint(log), len(log) == 2 && log[0].has(`"exit_status":3`) && log[1].has(`"signal":"SIGSEGV","trial":17`) && log[1].Stack == "", true)
}

func TestCrashBelowAShell(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", crashPrelude+"with context(trial=17): ctypes.string_at(0)")
	j.program(j.logbraid("run", "--", "sh", "-c", `"$0" main.py; true`, j.python("sys"))...).WaitOK()
	log := j.log().with("child process killed")
	j.equal(fmt.Sprint(log), len(log) == 1 && log[0].has(`"signal":"SIGSEGV","trial":17`) && strings.Contains(log[0].Stack, "main.py"), true)
}

//go:build integration && unix

package programs

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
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

func TestPythonDeathListsOpenTasks(t *testing.T) {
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
	j.equal(log[1].String(), log[1].has(`"exit_status":2,"logbraid_host"`), true)
}

// Each child opens, nests, ends and fails blocks at random, and prints the innermost ones that its exit cuts short.
func TestRandomPythonExitsListInterruptedTasks(t *testing.T) {
	j := newScript(t)
	p := j.script(crashPrelude + `
import contextvars, random
def play(seed):
    rand, stacks = random.Random(seed), [(contextvars.Context(), []) for _ in range(8)]
    for step in range(300):
        scope, stack = rand.choice(stacks)
        if len(stack) < 8 and rand.random() < 0.5:
            stack.append((f"{seed}-{step}", context(id=f"{seed}-{step}", pad="x" * rand.randrange(1100))))
            scope.run(stack[-1][1].__enter__)
        elif stack:
            scope.run(stack.pop()[1].__exit__, None, rand.choice([None, KeyError(), SystemExit()]), None)
    print(*[stack[-1][0] for _, stack in stacks if stack], flush=True)
    os._exit(0)
for seed in range(10): child(lambda: play(seed))
`)
	j.write("ledger", p.Stdout())
	open, missing := j.ledger("id")
	j.equal(fmt.Sprint("missing: ", missing), open > 0 && missing == nil, true)
	j.equal("records", len(j.log()), open)
}

func TestTasksOverTheLimitAreCounted(t *testing.T) {
	j := newScript(t)
	j.script(crashPrelude + `
import contextvars
def many():
    blocks = [(contextvars.Context(), context(item=item)) for item in range(110)]
    for scope, block in blocks: scope.run(block.__enter__)
    for scope, block in blocks[100:]: scope.run(block.__exit__, None, None, None)
    os._exit(0)
child(many)
`)
	log := j.log().with("task cut short")
	j.equal(fmt.Sprint(log), len(log) == 65 && log[64].has(`"logbraid_more_tasks":36`), true)
}

func TestSetuidChildWarnsOnce(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	long.Costly(t)
	j := newScript(t)
	p := j.script(crashPrelude + `
if not os.fork():
    os.setuid(65534)
    for trial in range(3):
        with context(trial=trial): pass
    os._exit(0)
os.wait()
`)
	j.equal("stderr", p.Stderr(), "logbraid: the tasks of a process that runs under another account are not watched\n")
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

// Gunicorn's worker handles SIGABRT before it imports the application.
func TestSIGABRTHandlerHidesNoOtherCrash(t *testing.T) {
	j := newScript(t)
	j.script("import os, signal\nsignal.signal(signal.SIGABRT, lambda *_: os._exit(3))" + crashPrelude + `
child(lambda: os.kill(os.getpid(), signal.SIGABRT))
child(lambda: ctypes.string_at(0))
`)
	log := j.log()
	j.equal(fmt.Sprint(log), len(log) == 2 && log[0].has(`"exit_status":3`) && log[0].Stack == "" && strings.Contains(log[1].Stack, "string_at"), true)
}

func TestPythonCrashUnderShellIsLogged(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", crashPrelude+"with context(trial=17): ctypes.string_at(0)")
	j.program(j.logbraid("run", "--", "sh", "-c", `"$0" main.py; true`, j.python("sys"))...).WaitOK()
	log := j.log().with("child process killed")
	j.equal(fmt.Sprint(log), len(log) == 1 && log[0].has(`"signal":"SIGSEGV","trial":17`) && strings.Contains(log[0].Stack, "main.py"), true)
}

// The program's handlers, and its own faulthandler, work as they do without logbraid.
func TestSignalHandlersAreUnaffected(t *testing.T) {
	t.Parallel()
	const prelude = `import ctypes, faulthandler, os, pickle, signal, sys, threading
libc, out = ctypes.CDLL(None), sys.stdout
signal.signal(signal.SIGABRT, lambda *_: print("python handler"))
def set_up():
    import logbraid
    logbraid.setup_logging(dir="logs")
`
	for name, tt := range map[string]struct{ program, want string }{
		"own faulthandler": {"set_up(); faulthandler.enable(out); os.kill(os.getpid(), 6)", "Fatal Python error: Aborted"},
		"native handler": {`native = ctypes.CFUNCTYPE(None, ctypes.c_int)(lambda _: print("native handler"))
libc.signal(6, native); set_up(); getattr(libc, "raise")(6)`, "native handler"},
		"flags": {`def action():
    saved = ctypes.create_string_buffer(512)
    libc.sigaction(6, None, saved)
    return saved.raw[136:140] if sys.platform == "linux" else saved.raw
signal.siginterrupt(6, False); before = action(); set_up(); print("same", action() == before)`, "same True"},
		"in a thread": {"t = threading.Thread(target=set_up); t.start(); t.join(); os.kill(os.getpid(), 6)", "python handler"},
		"os._exit": {`set_up(); print("same", pickle.loads(pickle.dumps(os._exit)) is os._exit, flush=True)
type("Keeper", (), {"leave": os._exit})().leave(0)`, "same True"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			p := j.script(prelude + tt.program)
			j.equal(p.Output(), strings.Contains(p.Stdout(), tt.want), true)
		})
	}
}

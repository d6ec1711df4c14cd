//go:build integration

package programs

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// hangingScript is testdata/hang in Python. It holds the GIL while it waits.
const hangingScript = `
import ctypes
with logbraid.context(trial=16): pass
with logbraid.context(trial=17): ctypes.PyDLL(None).system(b'env >env; until [ -e "go on" ]; do sleep 0.05; done')
`

// awaitListed returns the tasks as soon as there are n.
func (j *job) awaitListed(n int, flags ...string) (tasks []wire.Task) {
	j.Helper()
	harness.Until(j.T, fmt.Sprint(n, " open tasks"), func() bool {
		p := j.program(append(j.logbraid("tasks", "--json"), flags...)...)
		return p.Wait() == 0 && json.Unmarshal([]byte(p.Stdout()), &tasks) == nil && len(tasks) == n
	})
	return tasks
}

// wantHung expects trial 17 in the list and in one warning, and lets the program end.
func (j *job) wantHung(p *harness.Process) {
	j.Helper()
	warning := j.await(1, wire.MsgTaskStuck).with(wire.MsgTaskStuck)[0]
	listed := j.awaitListed(1, "--filter", "age>=1s")[0]
	j.equal("fields", string(listed.Fields), `{"trial":17}`)
	j.equal(warning.String(), warning.has(`"level":"warn"`) && warning.has(fmt.Sprintf(`"pid":%d,"trial":17,`, listed.PID)), true)
	j.awaitListed(1, "--filter", "age>=3s") // time for a second warning
	j.write("go on", "")
	p.WaitOK()
	j.equal("warnings", len(j.log().with(wire.MsgTaskStuck)), 1)
}

func TestHungTaskAtEveryEntryPoint(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	worker := testutil.Build(t, t.TempDir()+"/hang", "./testdata/hang")
	for _, e := range entries {
		t.Run(e.name(), func(t *testing.T) {
			if e.tier != nil && e.name() != "run-own" && e.launcher != "worker" {
				long.Full(t)
			}
			c := newCell(t, e)
			c.prepare()
			start := c.command("etl", source{program: worker, python: hangingScript})
			if e.launcher == "worker" || e.launcher == loneWorker {
				start.Role, start.Args = "", []string{worker}
			}
			start.Env = append(start.Env, "LOGBRAID_STUCK_AFTER=1s")
			c.wantHung(harness.Start(t, start))
			c.awaitScriptMasters()
			c.wantComplete()
		})
	}
}

func TestStuckAfterAsFlagOrArgument(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ wrapper, arguments string }{
		"flag":             {"run --stuck-after 1s --", ""},
		"argument":         {"", `dir="logs", stuck_after=1`},
		"wrapped argument": {"run --stuck-after 1h --", `stuck_after="1s"`},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "flag" {
				long.Costly(t)
			}
			j := newScript(t)
			command := []string{j.python("sys"), "-c", "import logbraid; logbraid.setup_logging(" + c.arguments + ")" + hangingScript}
			if c.wrapper != "" {
				command = slices.Concat(j.logbraid(strings.Fields(c.wrapper)...), command)
			}
			j.wantHung(j.program(command...))
		})
	}
}

func TestInvalidStuckAfterSetting(t *testing.T) {
	j := newScript(t)
	j.script(`import logbraid
for bad in 0, -1, "10", "soon", float("nan"), True, []:
    try: logbraid.setup_logging(dir="logs", stuck_after=bad)
    except (TypeError, ValueError) as error: assert "stuck_after" in str(error)
    else: raise SystemExit(repr(bad))`)
	p := j.program(j.logbraid("run", "--stuck-after", "soon", "--", "true")...)
	j.equal("exit code", p.Wait(), 2)
	j.equal(p.Stderr(), strings.Contains(p.Stderr(), "--stuck-after"), true)
	j.equal("a log was opened", j.exists("logs"), false)
}

// A job that has logged nothing answers, in several messages, and leaves no trace. A frozen worker is named.
func TestTasksOfRemoteWorkers(t *testing.T) {
	t.Parallel()
	for _, delivery := range []string{"direct", "stream"} {
		t.Run(delivery, func(t *testing.T) {
			long.Costly(t)
			c := newCell(t, entry{launcher: "worker", location: remoteLog})
			url := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()}).URL
			c.env = append(c.env, "LOGBRAID_NATS_URL="+url, "LOGBRAID_DELIVERY="+delivery, "LOGBRAID_WORKER=w1")
			c.dirOwner = c.startCollector()
			frozen := c.startControlled()
			frozen.do("rows 1 1")
			c.wantRows(1)
			before := c.read("logs/app.jsonl")
			script := c.program(c.python("sys"), "-c", `import contextlib, logbraid, sys
logbraid.setup_logging()
with contextlib.ExitStack() as stack:
    for n in range(70): stack.enter_context(logbraid.context(n=n, worker=3, pad="x" * 800))
    open("all open", "w").close()
    sys.stdin.read()`)
			harness.Until(t, "the tasks to open", func() bool { return c.exists("all open") })
			for n, task := range c.awaitListed(64, "--nats-url", url) {
				c.equal("oldest first, with the keys of records", strings.HasPrefix(string(task.Fields), fmt.Sprintf(`{"n":%d,"fields.worker":3,`, n)), true)
			}
			frozen.Signal(syscall.SIGSTOP)
			p := c.program(c.logbraid("tasks", "--csv")...)
			p.WaitOK()
			frozen.Signal(syscall.SIGCONT)
			c.equal("header", strings.HasPrefix(p.Stdout(), "app,worker,run,pid,started,age,fields"), true)
			c.equal(p.Stderr(), strings.Contains(p.Stderr(), "no answer from etl/w1:") && strings.Contains(p.Stderr(), "and 6 more"), true)
			c.equal("the log", c.read("logs/app.jsonl"), before)
			script.CloseInput()
			script.WaitOK()
			c.awaitListed(0)
			frozen.end()
			c.wantComplete()
		})
	}
}

// The guide shows the example's hung trial, and how to get its line.
func TestHangExample(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	script := j.program(j.python("sys"), j.source("../../docs/examples/python/hang.py"))
	hung := j.awaitListed(1, "--filter", "trial=5 age>1s")[0]
	j.awaitListed(1)
	p := j.program(j.logbraid("tasks")...)
	p.WaitOK()
	stable := func(table string) string {
		return strings.Join(strings.Fields(regexp.MustCompile(` \d[\d.ms]*`).ReplaceAllString(table, " N")), " ")
	}
	guide := listing.Read(t, "../../docs/guides/errors.md")
	j.equal("the guide", stable(guide.With("$ logbraid tasks").Output()), stable(p.Stdout()))

	j.equal("kill", syscall.Kill(hung.PID, syscall.SIGABRT), nil)
	death := j.await(1, "child process killed").with("child process killed")[0]
	j.equal(death.String(), death.has(`"trial":5`) && death.has(`hang.py\", line 1`), true)
	// Not SIGINT: if it arrives while the pool forks a new worker, CPython may never wake its main thread.
	script.Signal(syscall.SIGTERM)
	script.Wait()
	harness.Until(t, "the script's master to end", func() bool { return len(j.masters()) == 0 })
}

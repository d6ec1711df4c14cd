//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// startScenario starts a master that runs one of mainScenarios.
func (c *cell) startScenario(name string) *harness.Process {
	return harness.Start(c.T, c.master(harness.Command{Dir: c.dir, Env: append(c.env, "LOGBRAID_APP=etl")}, "main act", name))
}

// masterEndings are by the name in mainScenarios.
var masterEndings = map[string]struct {
	code           int
	status, alone  string // of its job: under a wrapper, and otherwise
	shown, inError string // once on stderr and in the log; in "errors"
	late           bool   // it is in the log after the next start at the latest
}{
	"ok":        {0, "ok", "ok", "", "", false},
	"service":   {0, "ok", "ok", "", "", false},
	"error":     {1, "failed 1", "failed 1", "program failed", "no table", false},
	"stopped":   {-1, "killed SIGTERM", "killed SIGTERM", "program stopped", "terminated signal", false},
	"ctrl-c":    {-1, "killed SIGINT", "killed SIGINT", "program stopped", "interrupt signal", false},
	"batch":     {-1, "killed SIGTERM", "killed SIGTERM", "program stopped", "terminated signal", false},
	"bad stop":  {1, "failed 1", "failed 1", "program failed", "program stopped: terminated signal", false},
	"gives up":  {1, "failed 1", "died", "no table", "no table", false},
	"fatal":     {1, "failed 1", "died", "no table", "no table", false},
	"panic":     {2, "failed 2", "failed 2", "panic: no table", "panic: no table", false},
	"goroutine": {2, "failed 2", "died", "panic: no table", "panic: no table", true},
	"abort":     {2, "failed 2", "died", "SIGABRT: abort", "SIGABRT", true},
	"exit":      {3, "failed 3", "died", "", "exit status 3", true},
	"killed":    {-1, "killed SIGKILL", "died", "", "SIGKILL", true},
}

// One master program ends in each way, at once and in the middle of its work. Its exit code, its stderr, "errors" and
// "jobs" are the same in each column, except for the limits.
func (c *cell) everyMasterEnding() {
	for name := range masterEndings {
		for _, when := range []string{"at once", "mid-work"} {
			c.Run(name+"/"+when, func(t *testing.T) {
				if when == "mid-work" || c.endings == nil {
					long.Full(t)
				} else if !c.sampled(masterEnding) {
					long.Costly(t)
				}
				each := newCell(t, c.entry) // "errors" gives no all-clear for a part of a log
				each.env = append(each.env, "WHEN="+when)
				each.checkMasterEnding(name)
			})
		}
	}
}

func (c *cell) checkMasterEnding(name string) {
	want := masterEndings[name]
	c.prepare()
	known := len(c.jobsSoFar())
	p := c.startScenario(name)
	code := p.Wait()
	if name == "abort" && code < 0 && strings.Contains(p.Stderr(), "\ngoroutine ") {
		// The Go runtime can fault while it dumps a goroutine that is still running. The job then ends with that signal.
		want.code = -1
		want.status = "killed " + unix.SignalName(p.ProcessState().Sys().(syscall.WaitStatus).Signal())
	}
	c.equal("exit code; "+p.Stderr(), code, want.code)
	printed := slices.DeleteFunc(strings.Split(p.Stderr(), "\n"), func(line string) bool {
		panicRecord := strings.Contains(line, "FATAL") && strings.Contains(line, "panic: ") // the runtime's own line counts
		wrapper := c.wrapped() && (strings.HasPrefix(line, "logbraid: ") || strings.Contains(line, " worker "))
		notice := line == "" || strings.Contains(line, "LOGBRAID_FSYNC") // which the harness sets, and only a collector uses
		return notice || panicRecord || wrapper || !strings.Contains(line, want.shown)
	})
	if len(p.Stderr()) < 60<<10 { // the harness keeps only the end of a dump of all goroutines
		c.equal("lines in "+p.Stderr(), len(printed), min(len(want.shown), 1))
	}
	logged := func() int {
		return len(slices.DeleteFunc(c.log(), func(r record) bool { return !strings.Contains(r.Msg, want.shown) }))
	}
	if want.shown != "" && !want.late {
		c.equal("records before the next start", logged(), 1)
	}
	if want.alone == "died" {
		c.startScenario("nothing").WaitOK() // delivers the buffer
	}
	if !c.wrapped() {
		want.status = want.alone
		if want.shown == "" && want.late { // no process has seen how
			want.inError = "worker died"
		}
	}
	var said string
	harness.Until(c.T, want.inError, func() bool {
		said, _ = c.shell("logbraid errors 2>&1 || true")
		return strings.Contains(said, want.inError) && len(c.log().with("last words")) > 0
	})
	allClear := strings.Contains(said, "nothing went wrong") || strings.Contains(said, "no warnings or errors")
	c.equal(said, allClear, want.inError == "")
	if jobs := c.jobs()[known:]; c.location == remoteLog {
		c.equal("new jobs", len(jobs), 0)
	} else {
		c.equal("the job", jobs[0].brief(), want.status)
	}
	c.wantComplete()
	log := c.log()
	c.equal(log.messages(), want.shown == "" || logged() == 1, true)
	c.equal(log.messages(), len(log.with("last words")), 1)
	c.equal("the worker", log.with("last words")[0].Worker, "master")
	if c.wrapped() && c.location != remoteLog && want.code > 0 {
		c.equal("endings", log.with("worker failed").messages()+log.with("worker died").messages(), "worker failed")
		c.equal("the worker that failed", log.with("worker failed")[0].Worker, "master")
	}
}

func TestMasterUnderLogbraidRun(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, want := range map[string]struct {
		way, setting string
		jobs, rows   int // in the wrapper's log
		notice       string
	}{
		"FromEnv":                {"wrapped go", "", 1, 1, ""},
		"FromEnv shares":         {"wrapped go", "LOGBRAID_SHARE=true", 2, 1, ""},
		"FromEnv, own directory": {"wrapped go", "LOGBRAID_DIR=other", 1, 0, ""},
		"Main, other handlers":   {"wrapped main", "LOGBRAID_HANDLERS=json://logs/app.jsonl", 1, 1, ""},
		"Main, buffer directory": {"wrapped main", "LOGBRAID_BUFFER_DIR=buffers", 1, 1, ""},
		"Main shares":            {"wrapped main", "LOGBRAID_SHARE=true", 2, 1, ""},
		"Main, own directory":    {"wrapped main", "LOGBRAID_DIR=other", 1, 1, "LOGBRAID_DIR is not used"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCell(t, entry{launcher: want.way})
			start := c.command("etl", source{shell: "echo row 1"})
			start.Env = append(start.Env, strings.Fields(want.setting)...)
			p := harness.Start(t, start)
			p.WaitOK()
			c.equal("jobs", len(c.jobs()), want.jobs)
			c.equal("the wrapper's job", c.jobs()[0].brief(), "ok")
			c.equal("rows", len(c.log().with("row 1")), want.rows)
			c.equal("rows in the other log", strings.Count(c.read("other/app.jsonl"), "row 1"), 1-want.rows)
			c.equal(p.Stderr(), strings.Contains(p.Stderr(), "WARN"), want.notice != "")
			c.equal(p.Stderr(), strings.Contains(p.Stderr(), want.notice), true)
		})
	}
}

func TestMainLogsLocallyWithListenOrOwnToken(t *testing.T) {
	c := newCell(t, entry{launcher: "main"})
	env := c.env
	c.env = append(env, "LOGBRAID_LISTEN=127.0.0.1:0", "LOGBRAID_NATS_URL="+harness.StartServer(t, harness.ServerSpec{}).URL)
	p := c.startScenario("ok")
	p.WaitOK()
	c.equal(p.Stderr(), strings.Count(p.Stderr(), "LOGBRAID_NATS_URL is not used"), 1)
	token, _ := c.shell("logbraid join-token")
	c.env = append(env, "LOGBRAID_JOIN="+token)
	c.startScenario("ok").WaitOK()
	c.startScenario("ok").WaitOK() // although the last one did not listen
	c.equal("records", len(c.log().with("last words")), 3)

	c.env = append(env, "LOGBRAID_LEVELS=loud")
	c.equal("exit code with a bad setting", c.startScenario("ok").Wait(), 2)
}

func TestMainPrintsItsErrorOnceBehindFilteredConsole(t *testing.T) {
	t.Parallel()
	for _, location := range []logLocation{ownLog, sharedLog} {
		t.Run(string(location), func(t *testing.T) {
			c := newCell(t, entry{launcher: "main", location: location})
			c.prepare()
			env := slices.Clip(c.env)
			for _, options := range []string{"logger=orders", "filter=tenant=acme", "level=error&filter=error=*table"} {
				c.env = append(env, "LOGBRAID_HANDLERS=default:// console://stderr?"+options)
				p := c.startScenario("error")
				c.equal("exit code with "+options, p.Wait(), 1)
				c.equal("reasons with "+options+" in "+p.Stderr(), strings.Count(p.Stderr(), "no table"), 1)
			}
		})
	}
}

func TestTasksOfRemoteMasterAreListed(t *testing.T) {
	c := newCell(t, entry{launcher: "main", location: remoteLog})
	c.prepare()
	c.startScenario("task")
	c.await(1, "waiting")
	harness.Until(t, "the master's task", func() bool {
		tasks, _ := c.shell("logbraid tasks")
		return strings.Contains(tasks, "table=orders")
	})
}

func TestWorkerExitDoesNotBlockDuringOutage(t *testing.T) {
	c := newCell(t, entry{launcher: "main", location: remoteLog})
	server := harness.StartServer(t, harness.ServerSpec{})
	server.Kill()
	env := append(c.env, "LOGBRAID_NATS_URL="+server.URL)
	c.env = append(slices.Clip(env), "LOGBRAID_CLOSE_TIMEOUT=100ms")
	p := c.startScenario("patient workers")
	p.WaitOK()
	c.equal(p.Stderr(), strings.Contains(p.Stderr(), "the next start sends them"), true)

	server.Restart()
	c.env = env
	c.dirOwner = c.startCollector()
	c.startScenario("nothing").WaitOK()
	c.wantComplete()
	c.equal("rows", len(c.log().with("row")), 3)
	c.equal("endings", c.log().with("worker failed").messages()+c.log().with("worker died").messages(), "worker failed")
}

// The server is back before the job ends, so the wrapper must deliver what the worker has left to it.
func TestWrapperDrainsGoWorkerAfterOutage(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, name := range []string{"run refused", "run silent", "exec refused", "exec silent"} {
		t.Run(name, func(t *testing.T) {
			launcher, outage, _ := strings.Cut(name, " ")
			c := newCell(t, entry{launcher: launcher, location: remoteLog})
			server := harness.StartServer(t, harness.ServerSpec{})
			stop, resume := server.Kill, server.Restart
			if outage == "silent" {
				stop, resume = server.Pause, server.Continue
			}
			stop()
			c.env = append(c.env, "LOGBRAID_NATS_URL="+server.URL, "LOGBRAID_CLOSE_TIMEOUT=1h", "ORDERS=orders")
			const script = `echo rows 1 3 >orders; LOGBRAID_CLOSE_TIMEOUT=100ms "$@" && echo yes >exited; until [ -e back ]; do sleep 0.05; done`
			p := harness.Start(t, harness.Command{Dir: c.dir, Env: c.env, Role: "go worker", Args: c.logbraid(launcher, "--", "sh", "-c", script, "sh")})
			harness.Until(t, "the worker to exit", func() bool { _, err := os.Stat(c.path("exited")); return err == nil })
			resume()
			c.dirOwner = c.startCollector()
			c.equal("release the script", os.WriteFile(c.path("back"), nil, 0o600), nil)
			p.WaitOK()
			c.wantComplete()
			c.equal("rows", len(c.log().with("row ")), 3)
			left, _ := filepath.Glob(c.path("state/logbraid/*/*"))
			c.equal("files left", strings.Join(left, " "), "")
		})
	}
}

func TestWrapperReportsUndeliveredGoRecords(t *testing.T) {
	t.Parallel()
	for _, launcher := range []string{"run", "exec", "shared"} {
		t.Run(launcher, func(t *testing.T) {
			c := newCell(t, entry{launcher: "run", location: sharedLog})
			args, code, want := []string{"run", "--strict"}, 3, "3 records not delivered yet; the next start sends them from "
			if launcher == "exec" {
				args, code = []string{"exec"}, 0
				want = "workers: 3 records could not be delivered"
			}
			if launcher == "shared" {
				c.prepare()
				c.dirOwner.Pause()
				want = "3 records left in the buffer"
			} else {
				server := harness.StartServer(t, harness.ServerSpec{})
				server.Kill()
				c.env = append(c.env, "LOGBRAID_NATS_URL="+server.URL)
			}
			const script = `echo rows 1 3 >orders; ORDERS=orders LOGBRAID_CLOSE_TIMEOUT=1h "$@" 2>/dev/null`
			args = append(args, "--close-timeout", "100ms", "--", "sh", "-c", script, "sh")
			p := harness.Start(t, harness.Command{Dir: c.dir, Env: c.env, Role: "go worker", Args: c.logbraid(args...)})
			c.equal("exit code", p.Wait(), code)
			c.equal(p.Stderr(), strings.Contains(p.Stderr(), want), true)
			if launcher == "shared" {
				c.dirOwner.Continue()
				c.wantRows(3)
			}
		})
	}
}

func TestMainSendsToExternalServer(t *testing.T) {
	c := newCell(t, entry{launcher: "main", location: remoteLog})
	server := harness.StartServer(t, harness.ServerSpec{Args: []string{"--user", "etl", "--pass", "hunter2"}})
	c.env = append(c.env, "LOGBRAID_NATS_URL="+server.URL, "LOGBRAID_NATS_USER=etl", "LOGBRAID_NATS_PASSWORD=hunter2")
	c.dirOwner = c.startCollector()
	tmp := t.TempDir()
	c.env = append(c.env, "LOGBRAID_DIR=unused", "TMPDIR="+tmp)
	p := c.startScenario("elsewhere")
	p.WaitOK()
	c.equal(p.Stderr(), strings.Count(p.Stderr(), "LOGBRAID_DIR"), 1)
	c.equal("a log of its own", c.exists("unused") || c.exists(".logbraid"), false)
	c.equal("workers with the password in a file", len(c.log().with("by file")), 3)
	left, _ := os.ReadDir(tmp)
	c.equal(fmt.Sprint("temporary files ", left), len(left), 0)
}
